/** Those of docs/site.md. An `async` tag has run or failed by the `load` event. */
export const WAITING_LINES = `
if (!window.Rivulet && document.readyState !== "complete") await new Promise((done) => addEventListener("load", done));
if (window.Rivulet) await Rivulet.controlled;`;
