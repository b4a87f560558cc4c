import { pageNotes } from "../client/page-notes.ts";
import { guarded } from "../platform/guard.ts";
import { adapterTooEarly } from "../protocol/advice/player-advice.ts";
import { pageSource, tell } from "../video/players/page-source.ts";
import { installVideojs } from "../video/players/videojs-adapter.ts";
import type { VideojsLibrary } from "../video/players/videojs-api.ts";

/* `rivulet-videojs.js`, for pages that load Video.js with a script tag. It goes after that one. */

declare const window: { readonly videojs?: VideojsLibrary };

guarded(() => {
  if (window.videojs) return installVideojs(window.videojs, pageSource);
  const advice = adapterTooEarly("Video.js", "rivulet-videojs.js");
  pageNotes().advice = advice;
  tell(advice);
});
