import { pageNotes } from "../client/page-notes.ts";
import { adapterTooEarly } from "../protocol/advice/player-advice.ts";
import { pageSource, tell } from "../video/players/page-source.ts";
import { installVideojs } from "../video/players/videojs-adapter.ts";
import type { VideojsLibrary } from "../video/players/videojs-api.ts";

/* `rivulet-videojs.js`, for pages that load Video.js with a script tag. It goes after that one. */

declare const window: { readonly videojs?: VideojsLibrary };

if (window.videojs) installVideojs(window.videojs, pageSource);
else {
  const advice = adapterTooEarly("Video.js", "rivulet-videojs.js");
  pageNotes().advice = advice;
  tell(advice);
}
