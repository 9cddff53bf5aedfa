//! Shows errors of the page to the user. It is a plain script and loaded first, so that it works even if the modules fail.

(() => {
  const MOST = 3;
  let shown = 0;

  function show(what) {
    if (shown === MOST) return;
    shown += 1;
    const place = document.getElementById("errors");
    if (!place) {
      document.addEventListener("DOMContentLoaded", () => { shown -= 1; show(what); }, { once: true });
      return;
    }
    const text = document.createElement("p");
    text.textContent = `Something in this page failed: ${what.replace(/\.$/, "")}. What it shows may be out of date.`;
    const again = document.createElement("button");
    again.type = "button";
    again.textContent = "Load the page again";
    again.addEventListener("click", () => location.reload());
    const box = document.createElement("div");
    box.className = "error";
    box.append(text, again);
    place.append(box);
  }

  // In the capture phase, because the error event of a script that cannot be loaded does not bubble.
  addEventListener("error", (event) => {
    // A missing picture leaves its placeholder, and the page works without it.
    if (event.target instanceof HTMLImageElement) return;
    const source = event.target?.src ?? event.target?.href;
    show(source ? `${source} could not be loaded` : (event.message || "an unknown error"));
  }, true);
  addEventListener("unhandledrejection", (event) => show(event.reason?.message ?? String(event.reason)));
})();
