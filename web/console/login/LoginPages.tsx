import type { AboutConsole } from "@contracts";
import type { ComponentChildren } from "preact";
import { useEffect, useState } from "preact/hooks";
import { useCell } from "../api/cell";
import { connection, logIn, loginNotice } from "../api/client";
import { Brand } from "../frame/Brand";
import { type Entries, Field, Form, NewPasswordFields } from "../parts/Form";
import { Page } from "../parts/Layout";
import { arrival, rememberPage } from "./arrival";

/** The frame of what is shown before a session begins. */
export function Gate({ title, children }: { title: string; children?: ComponentChildren }) {
  useEffect(() => document.querySelector("input")?.focus(), []);
  return (
    <main class="gate card">
      <Brand />
      <Page title={title}>{children}</Page>
    </main>
  );
}

export function LoginPage() {
  const { origin } = useCell(connection.state);
  const notice = useCell(loginNotice);
  const [about, setAbout] = useState<AboutConsole>();
  useEffect(() => {
    fetch(`${origin}/api/v1/about`)
      .then((response) => (response.ok ? response.json() : undefined))
      .then(setAbout, () => undefined); // the form works without it
  }, [origin]);
  function submit(entries: Entries) {
    loginNotice.set("");
    return logIn({ name: entries.text("name").trim(), password: entries.text("password") });
  }
  return (
    <Gate title="Log in">
      {notice && (
        <p class="note busy" role="alert">
          {notice}
        </p>
      )}
      <Form submit="Log in" onSubmit={submit}>
        <Field label="Name" name="name" autoComplete="username" />
        <Field label="Password" name="password" type="password" autoComplete="current-password" />
      </Form>
      {about?.has_openid && (
        <a class="button" href={`${origin}/login/openid`} onClick={rememberPage}>
          Log in with OpenID Connect
        </a>
      )}
      {about && !about.has_administrator && (
        <small>
          The cluster has no administrator yet. Open the link in the manager's log, or run <code>swarmctl console --link</code>.
        </small>
      )}
    </Gate>
  );
}

export function SetupPage({ link }: { link: string }) {
  async function submit(entries: Entries) {
    await logIn({ link, name: entries.text("name").trim(), password: entries.newPassword() });
    arrival.set({});
  }
  return (
    <Gate title="Welcome">
      <p>Choose a name and a password for the cluster's first administrator.</p>
      <Form submit="Create the administrator" onSubmit={submit}>
        <Field label="Name" name="name" autoComplete="username" />
        <NewPasswordFields />
      </Form>
    </Gate>
  );
}
