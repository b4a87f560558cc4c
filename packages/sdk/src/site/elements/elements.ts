import type { ElementServer } from "../../page/tag/element-server.ts";
import { DownloadLinks } from "./download-links.ts";
import { type AssetSource, Files } from "./files.ts";
import { ServedElement } from "./served-element.ts";

/**
 * Serves elements with `data-rivulet`. An element gets the file that the attribute names, or that `src` or `href` names when
 * it is empty. Under a Service Worker the element only needs the URL; otherwise `img`, `video` and `audio` get a Blob. An
 * element that cannot be served falls back to its plain URL. Download links are served on click.
 */
export function elementServer(source: AssetSource): ElementServer {
  const files = new Files(source);
  const { onClick, onApproach } = new DownloadLinks(source, files);
  return {
    serve(element) {
      const serving = new ServedElement(element, files);
      void serving.serve();
      return serving;
    },
    onEvent: (event) => (event.type === "click" ? onClick : onApproach)(event),
  };
}
