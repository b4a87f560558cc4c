import { RivuletError } from "@rivulet/sdk/protocol";
import type { SignalingOptions } from "../../config/options.ts";
import { StunListener, type StunListenerParts } from "./listener.ts";
import { StunResponder } from "./responder.ts";

interface StunServerParts extends Pick<StunListenerParts, "runtime" | "counts" | "scaleOf" | "isClustered"> {
  readonly options: StunListenerParts["options"] & Pick<SignalingOptions, "stunPort" | "stunAltPort">;
}

const DEFAULT_STUN_PORT = 3478;

/** @throws RivuletError `bad-option` for a second port that pages cannot compare with a first one. */
export function checkStunPorts({ stunPort, stunAltPort, stunUrls: [url] }: SignalingOptions): void {
  if (stunAltPort === undefined) return;
  const first = url ? Number(/:(\d+)$/.exec(url)?.[1] ?? DEFAULT_STUN_PORT) : stunPort;
  if (first === undefined)
    throw new RivuletError(
      "bad-option",
      "--stun-alt-port needs --stun-port or --stun-urls: pages compare two ports.",
    );
  if (stunAltPort > 0 && [first, stunPort].includes(stunAltPort))
    throw new RivuletError(
      "bad-option",
      "--stun-alt-port must differ from the first STUN port: pages compare the two.",
    );
}

/** The built-in STUN server: a listener for each port that is set, under one set of rate limits. */
export class StunServer {
  readonly main: StunListener | undefined;
  readonly alt: StunListener | undefined;

  constructor(parts: StunServerParts) {
    const { options, runtime } = parts;
    let responder: StunResponder | undefined;
    const listenerOn = (port: number | undefined, flag: string) => {
      if (port === undefined) return undefined;
      responder ??= new StunResponder(options, runtime.random, parts.scaleOf);
      return new StunListener({ ...parts, responder, port, flag });
    };
    this.main = listenerOn(options.stunPort, "--stun-port");
    this.alt = listenerOn(options.stunAltPort, "--stun-alt-port");
  }

  /** On how many addresses this process responds; undefined without a port. */
  get addressCount(): number | undefined {
    return (this.main ?? this.alt)?.addresses.length;
  }

  /** @throws RivuletError `connection-failed` when a port cannot be listened on. */
  async listen(): Promise<void> {
    await this.main?.listen();
    await this.alt?.listen();
  }

  async close(): Promise<void> {
    await Promise.all([this.main?.close(), this.alt?.close()]);
  }
}
