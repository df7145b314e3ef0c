// Shows the display of a task. `swarmctl gui attach` serves this page, and passes the connection on to the cluster.
import RFB from "@novnc/novnc";
import { shareClipboard } from "./clipboard";

const main = document.querySelector("main");
const status = document.querySelector("p");
if (main === null || status === null) {
  throw new Error("the page is incomplete");
}

const screen = new RFB(main, `ws://${location.host}/display`);
screen.resizeSession = true;

screen.addEventListener("connect", () => {
  status.textContent = "";
  screen.focus();
});
screen.addEventListener("disconnect", () => {
  status.textContent = "The connection was closed. If swarmctl is still running, reload the page to reconnect.";
});

// The clipboard works both ways, as far as the browser allows it.
if (main.dataset["clipboard"] === "shared") {
  const offer = shareClipboard(screen, main);
  window.addEventListener("focus", () => {
    navigator.clipboard.readText().then(offer, () => undefined);
  });
}
