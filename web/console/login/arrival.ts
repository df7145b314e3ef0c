// Links bring their secret behind the #, which browsers send to no server.
import { Cell } from "../api/cell";
import { logIn, loginNotice } from "../api/client";
import { messageOf } from "../api/errors";

const MAX_REFUSAL_LENGTH = 300;

const RETURN_KEY = "skep.return";

/** Keeps the present page for the return from an OpenID Connect provider. */
export const rememberPage = (): void => sessionStorage.setItem(RETURN_KEY, location.hash);

export const arrival = new Cell<{ setupLink?: string; isLoggingIn?: boolean }>({});

function takeLink(): void {
  const [kind, value = ""] = [...new URLSearchParams(location.hash.slice(1))][0] ?? [];
  if (kind !== "link" && kind !== "setup" && kind !== "refused") return;
  history.replaceState(null, "", "#/");
  const page = sessionStorage.getItem(RETURN_KEY);
  sessionStorage.removeItem(RETURN_KEY);
  if (page?.startsWith("#/")) location.replace(page);
  if (kind === "setup") {
    arrival.set({ setupLink: value });
  } else if (kind === "refused") {
    loginNotice.set(`OpenID Connect login failed: ${value.slice(0, MAX_REFUSAL_LENGTH)}`);
  } else {
    arrival.set({ isLoggingIn: true });
    logIn({ link: value })
      .catch((error: unknown) => loginNotice.set(messageOf(error)))
      .finally(() => arrival.set({}));
  }
}

takeLink();
addEventListener("hashchange", takeLink);
