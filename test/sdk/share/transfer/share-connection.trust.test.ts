import assert from "node:assert/strict";
import { beforeEach, type TestContext, test } from "node:test";
import type { RivuletError } from "#sdk/base/errors.ts";
import { isShareMessage } from "#sdk/share/format/messages.ts";
import { Interceptor } from "../../../support/share/interceptor.ts";
import { useQuickPasswords } from "../../../support/share/quick-passwords.ts";
import { inLab, problemsOf, someBytes } from "../../../support/share/share-lab.ts";
import { waitFor } from "../../../support/wait-for.ts";

beforeEach((t) => useQuickPasswords(t as TestContext));

const FILES = { "secret.bin": someBytes(150_000) };

test("a signaling server that intercepts the connection gets no byte of the share, and both ends report it", () =>
  inLab(async (lab) => {
    const interceptor = new Interceptor(lab.net);
    lab.net.tamper = interceptor.tamper;
    const sender = await lab.send(FILES);
    const atSender = problemsOf(sender);
    const receiver = await lab.receive(sender.token);
    await waitFor(() => receiver.problems.length > 0 && atSender.length > 0);
    for (const [error] of [receiver.problems, atSender]) {
      assert.equal(error?.code, "peer-untrusted");
      assert.match(error?.message ?? "", /intercepted/);
    }
    // Only greetings, proofs and refusals: nothing of the share, not even a name.
    assert.ok(interceptor.seen.length > 0);
    for (const bytes of interceptor.seen) {
      assert.ok(isShareMessage(bytes) && (bytes[0] as number) <= 0x82);
      assert.ok(bytes.byteLength <= 66);
    }
    assert.equal(receiver.progress.state, "looking");
  }));

test("both ends notice an interception even when the refusal is withheld", () =>
  inLab(async (lab) => {
    lab.net.tamper = new Interceptor(lab.net).tamper;
    lab.net.alter = (sent) => (sent[0] === 0x82 ? undefined : sent);
    const sender = await lab.send(FILES);
    const atSender = problemsOf(sender);
    const receiver = await lab.receive(sender.token);
    await waitFor(() => receiver.problems.length > 0 && atSender.length > 0);
    assert.ok([...atSender, ...receiver.problems].every(({ code }) => code === "peer-untrusted"));
  }));

test("a server that adds a second fingerprint is noticed", () =>
  inLab(async (lab) => {
    lab.net.tamper = (signal) => {
      const { sdp = "" } = signal as { sdp?: string };
      const more = `a=fingerprint:sha-256 ${Array(32).fill("AB").join(":")}\r\n`;
      return sdp ? { ...signal, sdp: sdp + more } : signal;
    };
    const sender = await lab.send(FILES);
    const receiver = await lab.receive(sender.token);
    await waitFor(() => receiver.problems.length > 0);
    assert.match(receiver.problems[0]?.message ?? "", /intercepted/);
  }));

test("a right password is accepted, a wrong one is reported, and a missing one is demanded", () =>
  inLab(async (lab) => {
    const sender = await lab.send(FILES, { password: "Überfluß" });
    await assert.rejects(
      lab.receive(sender.token),
      (error: RivuletError) => error.code === "password-needed",
    );
    const wrong = await lab.receive(sender.token, { password: "ueberfluss" });
    await waitFor(() => wrong.problems.some(({ code }) => code === "password-wrong"));
    assert.equal(wrong.files.length, 0);
    // The same characters in another Unicode form.
    const right = await lab.receive(sender.token, { password: "U\u0308berfluß" });
    await right.done;
    assert.deepEqual(right.sink.file(0), FILES["secret.bin"]);
  }));

test("a peer that knows the id of a share, but not the link, is refused", () =>
  inLab(async (lab) => {
    const sender = await lab.send(FILES);
    const atSender = problemsOf(sender);
    // A signaling server knows the id from the announces, and could join the swarm with it.
    const bytes = new Uint8Array(64).fill(7);
    lab.net.alter = (sent) => (sent[0] === 0x81 ? Uint8Array.of(0x81, ...bytes) : sent);
    const stranger = await lab.receive(sender.token);
    await waitFor(() => atSender.length > 0);
    assert.equal(stranger.files.length, 0);
    assert.match(atSender[0]?.message ?? "", /without the link/);
  }));

test("a receiver that sends frames before its proof is disconnected", () =>
  inLab(async (lab) => {
    const sender = await lab.send(FILES);
    const atSender = problemsOf(sender);
    lab.net.alter = (sent) => (sent[0] === 0x81 ? Uint8Array.of(1, 0, 0, 0, 0, 0, 0, 0) : sent);
    await lab.receive(sender.token);
    await waitFor(() => atSender.length > 0);
    assert.equal(atSender[0]?.code, "peer-untrusted");
  }));

test("a problem from before the first listener is reported to it", () =>
  inLab(async (lab) => {
    lab.net.tamper = new Interceptor(lab.net).tamper;
    const sender = await lab.send(FILES);
    const receiver = await lab.receive(sender.token, { listens: false });
    const atSender = problemsOf(sender);
    await waitFor(() => atSender.length > 0);
    await new Promise((resolve) => setTimeout(resolve, 200));
    const first = problemsOf(receiver);
    const second = problemsOf(receiver);
    await waitFor(() => first.length > 0);
    assert.equal(first[0]?.code, "peer-untrusted");
    assert.deepEqual(second, first);
  }));
