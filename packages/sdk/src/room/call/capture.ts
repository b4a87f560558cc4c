import { type ErrorCode, RivuletError } from "../../base/errors.ts";
import type { CaptureOptions } from "./api.ts";
import { demand, demandOptions } from "./arguments.ts";

const DEVICES = ["microphone", "camera", "screen"] as const;
const FRONT_CAMERA: MediaTrackConstraints = { facingMode: "user", width: 1280, height: 720 };
/** Voice processing mixes the channels down to one, and takes sustained notes for noise. */
const STEREO: MediaTrackConstraints = {
  channelCount: 2,
  echoCancellation: false,
  noiseSuppression: false,
  autoGainControl: false,
};

/**
 * Asks the user for devices, by default for microphone and camera. Rejects with `device-refused`, `device-missing`,
 * `device-busy`, `insecure-context`, `unsupported-browser` or `bad-option`, and leaves no device on then.
 */
export async function capture(
  options: CaptureOptions = { microphone: true, camera: true },
): Promise<MediaStream> {
  demandOptions(options, [...DEVICES, "stereo"]);
  for (const name of DEVICES) {
    demand(
      ["boolean", "object"].includes(typeof (options[name] ?? false)),
      `\`${name}\` must be true, false, or constraints such as { deviceId }.`,
    );
  }
  const { camera, screen, stereo = false } = options;
  demand(typeof stereo === "boolean", "`stereo` must be true or false.");
  demand(!stereo || options.microphone, "`stereo` needs a microphone: { microphone: true, stereo: true }.");
  const microphone: CaptureOptions["microphone"] = stereo
    ? { ...STEREO, ...Object(options.microphone) }
    : options.microphone;
  const wanted = DEVICES.filter((name) => options[name]).join(" or ");
  demand(wanted, "Specify what to capture, such as { microphone: true, camera: true }.");
  demand(!(camera && screen), "Capture `camera` and `screen` one by one, and send each with its own label.");
  if (globalThis.isSecureContext === false) {
    throw new RivuletError(
      "insecure-context",
      `To use a ${wanted}, serve this page over HTTPS or from localhost.`,
    );
  }
  if (!globalThis.navigator?.mediaDevices?.[screen ? "getDisplayMedia" : "getUserMedia"]) {
    throw new RivuletError(
      "unsupported-browser",
      `No ${screen ? "screen" : wanted} can be captured here. Use a current browser on a computer.`,
    );
  }
  if (screen) return captureScreen(screen, microphone);
  try {
    return await navigator.mediaDevices.getUserMedia({
      audio: microphone ?? false,
      video: camera === true ? FRONT_CAMERA : (camera ?? false),
    });
  } catch (cause) {
    throw deviceError(cause, wanted);
  }
}

async function captureScreen(
  video: true | MediaTrackConstraints,
  microphone: CaptureOptions["microphone"],
): Promise<MediaStream> {
  // The screen comes first: the click that allows it would expire during a prompt for the microphone.
  const stream = await navigator.mediaDevices
    .getDisplayMedia({ video, audio: false })
    .catch((cause: unknown) => {
      throw deviceError(cause, "screen");
    });
  // At low bandwidth text stays sharp, and the frame rate drops.
  for (const track of stream.getTracks()) track.contentHint = "detail";
  try {
    if (microphone) for (const track of (await capture({ microphone })).getTracks()) stream.addTrack(track);
    return stream;
  } catch (error) {
    for (const track of stream.getTracks()) track.stop();
    throw error;
  }
}

function deviceError(cause: unknown, device: string): RivuletError {
  const error = (code: ErrorCode, message: string) => new RivuletError(code, message, { cause });
  const name = (cause as Error | undefined)?.name;
  if (name === "NotFoundError" || name === "OverconstrainedError")
    return error("device-missing", `No suitable ${device} was found. Connect one, or choose another.`);
  if (name === "NotReadableError" || name === "AbortError")
    return error(
      "device-busy",
      `The ${device} could not be started. Close other programs and tabs that use it, and try again.`,
    );
  if (name === "TypeError") return error("bad-option", `Correct the constraints for the ${device}: ${cause}`);
  const advice =
    device === "screen"
      ? "Start sharing with a click, and choose a screen or window"
      : "Allow it for this site in the browser's settings, and try again";
  return error("device-refused", `Use of the ${device} was refused. ${advice}.`);
}
