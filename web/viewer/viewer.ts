// Shows the display of a task. `swarmctl gui attach` serves this page, and passes the connection on to the cluster.
import RFB from "@novnc/novnc";

const main = document.querySelector("main");
const status = document.querySelector("p");
if (main === null || status === null) {
  throw new Error("the page is incomplete");
}

const screen = new RFB(main, `ws://${location.host}/display`);
screen.resizeSession = true;

screen.addEventListener("connect", () => {
  status.textContent = "";
});
screen.addEventListener("disconnect", () => {
  status.textContent = "The connection was closed. If swarmctl is still running, reload the page to reconnect.";
});

// The clipboard works both ways, as far as the browser allows it.
if (main.dataset["clipboard"] === "shared") {
  screen.addEventListener("clipboard", (event) => {
    navigator.clipboard.writeText(event.detail.text).catch(() => undefined);
  });
  window.addEventListener("focus", () => {
    navigator.clipboard.readText().then(
      (text) => {
        screen.clipboardPasteFrom(text);
      },
      () => undefined,
    );
  });
}
