// The parts of the device test that must work in browsers too old for the test itself. It is served as written, for Chromium 53.
{
  /** Key codes, because TVs disagree about `key`. Up and down are left to the browser, which scrolls. */
  const FOCUS_STEPS = { 37: -1, 39: 1 };
  const find = (selector) => document.querySelector(selector);
  let hasFailedToLoad = false;

  // A script that does not parse reports to the window, and one that does not arrive to its element.
  const noteFailure = (event) => {
    if (event.target.type === "module") hasFailedToLoad = true;
  };
  addEventListener("error", noteFailure, true);

  // Modules have run by now, and the test has removed #no-script.
  addEventListener("DOMContentLoaded", () => {
    if (find("#no-script")) {
      find("#no-script").remove();
      find(hasFailedToLoad ? "#not-loaded" : "#too-old").hidden = false;
    }
    find("#browser").textContent = navigator.userAgent;
    // The other pages work only on the computer that runs the demo, and the devices' address has the test at its root.
    if (location.pathname === "/" || !/^(127\.0\.0\.1|(.+\.)?localhost)$/.test(location.hostname)) {
      find(".site-head nav").remove();
      find(".wordmark").removeAttribute("href");
    }
    // A link to the page's own URL adds no history entry, so Back leaves the test.
    find(".again").href = location.pathname + location.search;
    find(".again").focus();
  });

  // A remote control has no Tab key.
  addEventListener("keydown", (event) => {
    const step = FOCUS_STEPS[event.keyCode];
    if (!step || event.altKey || event.ctrlKey || event.metaKey || event.shiftKey) return;
    const links = Array.from(document.querySelectorAll(".site-head a[href], .again"));
    const at = links.indexOf(document.activeElement);
    const next = at < 0 ? find(".again") : links[at + step];
    if (next) next.focus();
    event.preventDefault();
  });
}
