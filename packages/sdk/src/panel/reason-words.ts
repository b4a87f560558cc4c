import { REASON_TEXTS, type ReasonText } from "../protocol/signaling/reason-texts.ts";
import type { FallbackReason } from "../protocol/signaling/report.ts";

const GERMAN: Readonly<Record<FallbackReason, ReasonText>> = {
  alone: {
    label: "Allein",
    why: "Es war kein anderer Besucher zum Teilen da.",
    advice: "Zum Testen die Seite in einem zweiten Browser oder Profil öffnen: Tabs zählen als ein Besucher.",
  },
  "no-signaling": {
    label: "Kein Signaling-Server",
    why: "Der Signaling-Server war nicht erreichbar oder hat die Seite abgewiesen.",
    advice: "Die signal-URL, --allow-origin des Servers und connect-src der CSP prüfen.",
  },
  "no-route": {
    label: "Keine Route zu Peers",
    why: "Andere Besucher waren da, aber es kam keine Verbindung zustande.",
    advice: "STUN anbieten, und TURN für restriktive Netze.",
  },
  "not-on-peers": {
    label: "Bei keinem Peer",
    why: "Kein verbundener Peer hatte diese Bytes.",
    advice: "Ein Besucher muss jedes Piece zuerst laden; der Anteil sinkt, wenn das Publikum wächst.",
  },
  "too-early": {
    label: "Zu früh gebraucht",
    why: "Die Bytes wurden angefordert, bevor Peers gefragt werden konnten.",
    advice:
      "Für Video ist das beim Start und Spulen normal. Für Dateien den Service Worker nutzen, oder patienceMs, wenn sie warten können.",
  },
  "too-slow": {
    label: "Peers zu langsam",
    why: "Peers hätten zu spät geliefert.",
    advice:
      "Für Dateien maxSlowdown erhöhen; für Video mehr puffern oder weiter hinter der Live-Kante spielen.",
  },
  "too-small": {
    label: "Zu klein",
    why: "Die Dateien waren zu klein, als dass sich eine Anfrage an Peers lohnte.",
    advice: "Rivulet spart bei großen Dateien und Video; kleine dem HTTP-Cache überlassen.",
  },
  "not-listed": {
    label: "Nicht gelistet",
    why: "Kein Manifest hatte gültige Hashes für diese Bytes.",
    advice:
      "Das Manifest neu erzeugen, oder für Video den Signaling-Server mit --origin-map oder --origins starten.",
  },
  "visitor-policy": {
    label: "Vorgabe des Besuchers",
    why: "Einwilligung, Datenschutzsignal, Verbindung oder CPU-Last des Besuchers schlossen Peers aus.",
    advice: "rivulet.sharing.because nennt die Einschränkung.",
  },
  "site-policy": {
    label: "Policy der Site",
    why: "Die Policy der Site hat Peers für diesen Besuch ausgeschlossen.",
    advice: "mode, sharePercent, uploads und minViewers in der Policy des Signaling-Servers prüfen.",
  },
  "control-group": {
    label: "Kontrollgruppe",
    why: "Der Besuch lief zum Vergleich ohne Peers.",
    advice: "controlPercent senken, sobald die Statusseite ein Ergebnis zeigt.",
  },
  "dry-run": {
    label: "Probelauf",
    why: "Andere Besucher waren da, aber ein Probelauf baut keine Verbindungen auf.",
    advice: "Höchstens diese Bytes hätten Peers gespart. Um sie zu nutzen, mode in der Policy auf on setzen.",
  },
  "site-group": {
    label: "Standortgruppe",
    why: "Das Netz des Besuchers gehört zu einer Standortgruppe ohne Peers oder ohne Uploads, etwa einem VPN.",
    advice:
      "mode der Gruppe im Signaling-Server prüfen; download-only braucht einen Seeder oder downloadFrom.",
  },
};

/** The panel's words for each reason, such as `why:alone`, in English and German. */
export const REASON_WORDS = Object.fromEntries(
  (Object.keys(GERMAN) as FallbackReason[]).flatMap((reason) =>
    (["label", "why", "advice"] as const).map((text) => [
      `${text}:${reason}`,
      [REASON_TEXTS[reason][text], GERMAN[reason][text]],
    ]),
  ),
) as Readonly<Record<`${keyof ReasonText}:${FallbackReason}`, string[]>>;
