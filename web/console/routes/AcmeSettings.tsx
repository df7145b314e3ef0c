import type { RoutingSettings } from "@contracts";
import { call } from "../api/client";
import { useWatch } from "../api/watch";
import { ask } from "../frame/Dialog";
import { Check, Field } from "../parts/Form";
import { Card } from "../parts/Layout";
import { visible } from "../text/format";
import { usePermissions } from "../users/permissions";

const LETS_ENCRYPT = "https://acme-v02.api.letsencrypt.org/directory";

/** Where the certificates of routes come from. */
export function AcmeSettings() {
  const permissions = usePermissions();
  const settings = useWatch("HttpRoutes/GetSettings", permissions.has("VIEWER") && {}).response;
  if (!settings) return null;
  const { acme_directory: directory, acme_email: email } = settings;
  const button = <button onClick={() => change(settings)}>{directory ? "Change ACME" : "Set up ACME"}</button>;
  return (
    <Card title="Certificates" actions={permissions.has("ADMINISTRATOR") && button}>
      <p>
        {directory
          ? `Public hosts get certificates from ${visible(directory)}${email ? `, with the contact ${visible(email)}` : ""}. `
          : "ACME is off, so hosts get certificates from the cluster's private CA, which browsers do not trust by default. "}
        <a href="#/guides/operating/certificates">Read the guide</a>
      </p>
    </Card>
  );
}

const change = (settings: RoutingSettings) =>
  ask({
    title: "Certificates by ACME",
    body: (
      <>
        <p>The cluster accepts the authority's terms of service on your behalf. Port 80 of each host must lead to a router.</p>
        <Field
          label="Directory"
          name="directory"
          initial={settings.acme_directory ?? LETS_ENCRYPT}
          hint="An https URL. Empty turns ACME off."
          isOptional
        />
        <Field label="Email" name="email" initial={settings.acme_email} hint="The contact address of the account." isOptional />
        <Field
          label="CA certificates"
          name="ca"
          type="lines"
          initial={settings.acme_ca}
          hint="In PEM, only for a private authority."
          isOptional
        />
        <Check label="Redirect HTTP to HTTPS" name="redirect" initial={settings.redirects_to_https} />
      </>
    ),
    submit: "Save",
    run: (entries) =>
      call("HttpRoutes/UpdateSettings", {
        ...settings,
        acme_directory: entries.text("directory").trim(),
        acme_email: entries.text("email").trim(),
        acme_ca: entries.text("ca").trim(),
        redirects_to_https: entries.has("redirect"),
      }),
    done: "Saved the settings.",
  });
