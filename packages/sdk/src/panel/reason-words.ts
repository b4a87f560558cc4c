import {
  byContent,
  REASON_ADVICE,
  REASON_LABELS,
  type ReasonText,
} from "../protocol/signaling/reason-texts.ts";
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
    advice: "`rivulet check` findet die Ursache.",
  },
  "no-route": {
    label: "Keine Route zu Peers",
    why: "Andere Besucher waren da, aber es kam keine Verbindung zustande.",
    advice: "`rivulet check` testet STUN. Restriktive Netze brauchen auch TURN.",
  },
  "not-on-peers": {
    label: "Bei keinem Peer",
    why: "Kein verbundener Peer hatte diese Bytes.",
    advice:
      "Ein Besucher muss jedes Piece zuerst laden. Bleibt der Anteil hoch, laden zu wenige gleichzeitig dieselben URLs.",
  },
  "too-early": byContent({
    label: "Zu früh gebraucht",
    why: "Die Bytes wurden angefordert, bevor Peers gefragt werden konnten.",
    video: "Beim Start und Spulen kann ein Player nicht warten. Bleibt der Anteil hoch, mehr puffern.",
    files: "Dateien mit patienceMs länger auf Peers warten lassen, oder später anfordern.",
    patientFiles:
      "Beim ersten Besuch lädt der Browser Bilder und Dateien unter 4 MiB, bevor Rivulet läuft. Bildern data-rivulet statt src geben, andere Dateien nach Rivulet.controlled anfordern.",
  }),
  "too-slow": byContent({
    label: "Peers zu langsam",
    why: "Peers hätten zu spät geliefert.",
    video: "Mehr puffern, oder weiter hinter einer Live-Kante spielen.",
    files: "Für Dateien maxSlowdown erhöhen.",
    patientFiles: "Mehr Besucher müssen online sein, oder Dateien länger warten.",
  }),
  "too-small": {
    label: "Zu klein",
    why: "Die Dateien waren zu klein, als dass sich eine Anfrage an Peers lohnte.",
    advice: "Rivulet spart bei großen Dateien und Video; kleine dem HTTP-Cache überlassen.",
  },
  "not-listed": byContent({
    label: "Nicht gelistet",
    why: "Es gab keine gültigen Hashes für diese Bytes.",
    video: "Ist das Video nicht ausgeschlossen, findet `rivulet check --playlist` die Ursache.",
    files: "Das Manifest der Dateien neu erzeugen.",
  }),
  "visitor-policy": {
    label: "Gerät des Besuchers",
    why: "Browser, Datenschutzeinstellungen, Verbindung oder CPU-Last des Besuchers schlossen Peers aus.",
    advice: "In der Seite nennt rivulet.error oder rivulet.sharing.because die Ursache.",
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
  "low-bandwidth": {
    label: "Langsame Verbindung",
    why: "Der Zuschauer hatte neben seinem Video keine Bandbreite übrig.",
    advice: "Kein Fehler: Mit Peers hätte sein Video stocken können.",
  },
};

/** The panel's words for each reason, such as `why:alone`, in English and German. */
export const REASON_WORDS = Object.fromEntries(
  (Object.keys(GERMAN) as FallbackReason[]).flatMap((reason) =>
    Object.entries({ label: REASON_LABELS[reason], ...REASON_ADVICE[reason] }).map(([text, english]) => [
      `${text}:${reason}`,
      [english, GERMAN[reason][text as keyof ReasonText]],
    ]),
  ),
) as Readonly<Record<`${keyof ReasonText}:${FallbackReason}`, string[]>>;
