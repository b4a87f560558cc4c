import { joinCall } from "@rivulet/sdk/call";
import { joinRoom, newRoomLink, type Room } from "@rivulet/sdk/room";
import { markDemo } from "../demo-state.ts";
import { keepFragment } from "../keep-fragment.ts";
import { pageElement } from "../page-element.ts";
import { html, setText } from "../panel/element.ts";
import { Palette } from "../panel/palette.ts";
import { Chat } from "../together/chat.ts";
import { Announcer, button, TroubleList, troubleCard } from "../together/controls.ts";
import { Devices } from "../together/devices.ts";
import { Face, showFaces } from "../together/faces.ts";
import { lineOf } from "../together/fields.ts";
import { startInviting } from "../together/invite.ts";
import { firstName, NAME_LENGTH, nameOf, rememberName } from "../together/names.ts";
import { startReactions } from "../together/reactions.ts";
import { loadVideo } from "../together/video/load-video.ts";
import { SharedCue } from "../together/video/shared-cue.ts";
import { VideoView } from "../together/video/video-view.ts";
import {
  commandWords,
  MAX_MEMBERS,
  roomTrouble,
  SERVER_DOWN,
  statusWords,
  VIDEO_FAILED,
} from "../together/words.ts";

const video = pageElement<HTMLVideoElement>("#video");
const announcer = new Announcer();
const troubles = new TroubleList(() => "Dismiss");
const palette = new Palette();

/** Without an invite URL, the page creates a room. */
async function enter(): Promise<void> {
  const room: Room = joinRoom(location.hash.length > 1 ? location.href : newRoomLink(), {
    signal: video.dataset.signal ?? "",
    state: { name: firstName() },
    maxMembers: MAX_MEMBERS,
  });
  history.replaceState(null, "", room.link);
  room.on("problem", ({ error }) => {
    // The status says that, for as long as it is true.
    if (error.code === "connection-failed" && room.status === "no-server") return;
    troubles.show(roomTrouble(error));
  });
  showStatus(room);
  startPeople(room);
  startVideo(room, new Chat(room, palette));
  startReactions(room, announcer);
  startInviting(room.link, announcer);
  await room.ready;
}

function showStatus(room: Room): void {
  const line = pageElement<HTMLElement>("#status");
  const alone = pageElement<HTMLElement>("#alone");
  const show = (): void => {
    line.dataset.status = room.status;
    setText(line, statusWords(room.status, room.members.size));
    alone.hidden = room.status !== "joined" || room.members.size > 0;
  };
  for (const name of ["status", "join", "leave"] as const) room.on(name, show);
  room.on("status", (status) => {
    if (status === "no-server") troubles.show(SERVER_DOWN);
    else troubles.hide(SERVER_DOWN);
  });
}

function startPeople(room: Room): void {
  const call = joinCall(room);
  call.on("problem", ({ error }) => troubles.show(roomTrouble(error)));
  showFaces(room, call, palette);
  const face = new Face("own");
  pageElement("#faces").prepend(face.element);
  editName(room, face);
  const devices = new Devices(call, face);
  room.on("status", (status) => {
    if (status === "left") devices.stop();
  });
}

function editName(room: Room, face: Face): void {
  const field = pageElement<HTMLInputElement>("#name");
  const show = (): void => {
    field.value = nameOf(room.self);
    face.showName(room.self);
  };
  field.maxLength = NAME_LENGTH;
  field.addEventListener("change", () => {
    const name = lineOf(field.value, NAME_LENGTH) || nameOf(room.self);
    room.setState({ name });
    rememberName(name);
    show();
  });
  show();
}

function startVideo(room: Room, chat: Chat): void {
  const shared = new SharedCue(room, Date.now, (cue, before) => {
    const author = cue.by === room.self.id ? room.self : room.members.get(cue.by);
    if (author) chat.noteCommand(author, commandWords(cue, before));
  });
  const view = new VideoView(shared);
  const unload = loadVideo(video, () => troubles.show(VIDEO_FAILED));
  room.on("status", (status) => {
    if (status !== "left") return;
    view.stop();
    unload();
  });
}

function showEnd(error: unknown): void {
  const newRoom = html("a", { class: "button", href: location.pathname }, "Start a new room");
  const trouble = roomTrouble(error);
  const retry = button("Try again", { kind: "primary" }, () => location.reload());
  const card = troubleCard(trouble, ...(trouble.code === "bad-link" ? [] : [retry]), newRoom);
  pageElement("main").replaceChildren(html("h1", { class: "unseen" }, "Watch together"), card);
  card.querySelector("h2")?.focus();
  markDemo("failed");
}

markDemo("loading");
document.body.append(announcer.element);
pageElement(".room").before(troubles.element);
keepFragment();
// Another link was typed over this one.
addEventListener("hashchange", () => location.reload());
enter().catch(showEnd);
