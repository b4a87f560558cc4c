import { reportListenerError } from "../../platform/console.ts";
import { badOption } from "../../platform/option-rules.ts";
import type { ShareElement } from "./api.ts";
import { checkTexts, type Translate, translator } from "./texts.ts";

/** The texts that a site has given to one element, by its property, its data block and its `lang`. */
export class ElementTexts {
  readonly #element: ShareElement;
  #given = "";
  #translate = translator();

  constructor(element: ShareElement) {
    this.#element = element;
  }

  /** Always in the latest language. */
  readonly text: Translate = (key, values) => this.#translate(key, values);

  /** Reads them again. False if they are the same, as when a framework passes an equal object at each render. */
  update(): boolean {
    const element = this.#element;
    // A data block is not executed, so every CSP allows it.
    const block = element.querySelector(':scope > script[type="application/json"]')?.textContent ?? "{}";
    const language = element.closest("[lang]")?.getAttribute("lang") ?? undefined;
    const given = JSON.stringify([block, element.texts, language]);
    if (given === this.#given) return false;
    this.#given = given;
    try {
      this.#translate = translator(
        { ...checkTexts(parse(block)), ...checkTexts(element.texts ?? {}) },
        language,
      );
    } catch (error) {
      // A mistake in the texts is the owner's, and must not keep visitors from their files.
      reportListenerError(error);
      this.#translate = translator();
    }
    return true;
  }
}

function parse(block: string): unknown {
  try {
    return JSON.parse(block);
  } catch (cause) {
    throw badOption(`The texts in <rivulet-share> are not valid JSON: ${(cause as Error).message}`);
  }
}
