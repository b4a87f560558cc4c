import { guarded } from "../../platform/guard.ts";
import { droppedFiles, offerCode, readShareLink, receive, redeemCode, share } from "../browser/index.ts";
import { defineShareElement } from "./share-element.ts";

/* `rivulet-share.js`. A server that renders pages may import it, and has no elements. */

guarded(() => {
  if ("customElements" in globalThis)
    defineShareElement({ droppedFiles, offerCode, readShareLink, receive, redeemCode, share });
});
