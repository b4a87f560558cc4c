/*
 * 1,024 words of Oren Tirosh's mnemonicode list, which was made for speaking over the phone (MIT licence: words.LICENSE).
 * No word starts another, and one typo never turns one into another. Receivers refuse other words, so the list is a part of
 * the protocol and cannot change.
 */
const WORDS = `
absent absorb absurd academy accent acid acrobat action active address admiral africa agenda agent airline
airport alabama aladdin alarm alaska album algebra alias alibi alien almanac almond alpine amazon amber
ambient america amigo ammonia anagram analog anatomy android angel animal annex annual answer antenna anvil
apollo appear apple april arcade archer archive arctic arena arizona armada aroma arrow arsenal artist asia
aspect aspirin athena athlete atlanta atlas atomic audio august aurora austin austria avatar avenue average
axiom axis aztec baboon baby bagel baggage baker balance bali ballad ballet balloon bambino bamboo banana
bandit banjo bank barcode baron basket battery bazaar beauty begin belgium benefit berlin bermuda beyond
bicycle binary biology biscuit bishop bison bless blitz blue bonanza bonus book boston botanic bottle brain
brazil bridge brigade british broken bronze brother brush bucket budget buffalo bundle burger button buzzer
cabaret cabinet cactus cadet caesar cairo calypso camel camera campus canada canal canary candid candle
canoe cantina capsule caramel caravan carbon career carpet carrot cartel cartoon casino castle celtic
cement century chamber channel chaos chariot charm cheese chemist cherry chess chicago chicken child china
choice chrome cinema cipher circle circus citizen citrus city civil clarion classic clean clever client
cliff clinic clone cloud club cobalt cobra cockpit coconut collect colony combine comedy comet command
common compact company complex comrade condor conduct confide congo connect contact context contour control
cool copper copy corner cosmos costume cotton couple courage cowboy crack craft crater credit cricket
crimson critic crystal cubic culture cupid cycle cyclone dallas dance danube data deal decimal declare
define degree deliver delta deluxe demand denmark denver depend deposit derby desert design desire detail
detect develop diagram diamond diesel digital dilemma dinner diploma direct disco dispute distant divide
doctor dolphin domain domino dragon drama dream drink druid drum dublin dynamic dynasty eagle earth echo
eclipse ecology economy edison edition editor educate egypt elegant element elite email emerald emotion
empire empty energy engine english enigma enjoy episode epoxy equal equator erosion escape eternal europe
evening event everest evident exact example exhibit exile exit exodus expand explain explore export express
extend extra extreme fabric falcon family famous fantasy farmer fashion father fiction field figure film
filter final finance finish finland fire fish flag flash flipper float florida fluid flute focus folio
forbid forest forever forget formula fortune forum forward fossil fractal fragile france frank freedom
fresh friday friend frog front frozen fruit fuel fuji future galaxy galileo gallery gallop gamma garage
garden garlic gelatin gemini general genesis genetic geneva gentle genuine germany giant ginger giraffe
gizmo glass global goblin gondola gopher gorilla gossip grand granite graph gravity grid griffin group
guide guitar guru habitat hamlet hammer hand happy harlem harmony harvest havana hawaii hazard heaven heavy
helium heroic hexagon hippie history holiday hope horizon human hunter husband ibiza iceberg icon idea
idiom igloo image imagine imitate immune impact import impress include index india indigo infant initial
input insect instant invite iris ironic isotope italian ivory jacket jaguar jamaica japan jargon jasmine
jazz jester journal judge judo juice juliet july jumbo june jungle junior jupiter justice kansas karate
karma kayak kimono kinetic kitchen koala korea ladder lagoon laptop laser latin learn lecture legacy legal
legend lemon leopard letter level lexicon liberal limbo limit linear liquid lithium little llama lobster
locate logic london lotus lucky lunar lunch machine madrid maestro magenta magic magnet magnum mailbox
malta mammal manager marble marina market matrix maximum meaning media medical medusa melody melon member
memphis mentor mercury mercy message method metro mexico miami middle miller mimic mimosa mineral minimum
minute miracle mirage mirror mission mixer mobile modern modest modular moment monaco monarch monday
monitor monster montana morph mother motif motor mozart museum music mustang mystery mystic native natural
nebula nectar needle nepal neptune nerve network neuron neutral nevada newton nickel nirvana noise nominal
north norway nuclear numeric nurse nylon oasis object obscure observe ocean october octopus office olympic
opera opinion optic optimal option orange orbit orchid oregano organic origami origin orion orlando othello
outside owner oxford oxygen ozone pacific package pagoda panama pancake panda pandora panel panther paper
paprika paradox paris parking parody parole partner passage passive pasta pastel patriot patrol pattern
pegasus pelican pencil penguin people pepper percent perfect perform perfume period person phantom phoenix
phone photo phrase piano picasso picnic picture pigment pilgrim pilot pinball pioneer pirate pixel pizza
planet plasma plaza plume podium poetic polaris police politic polka polygon poncho popcorn popular portal
postage potato powder prague precise prefer prefix prelude premium prepare presto pretend pretty printer
prism private process prodigy product promise prosper proton provide proxy public pulse pupil puzzle
pyramid python quality quarter queen quick quiet quota rabbit radar radical radio radius rainbow random
ranger rapid rebel record recycle reflex reform region regular relax remark remote repair reply report
reptile respect respond result reverse rhino ribbon ritual rival riviera robin robot rodent roman rubber
saddle safari sahara sailor salad salami salary salute samba sardine saturn scale scholar school scoop
scorpio scratch screen script scroll season section sector secure segment select seminar senator serpent
service shadow shallow shampoo sharp shelf shelter sheriff shine shrink sierra sigma signal silence silicon
silver similar sincere siren slalom slang sleep slogan small smart smoke social society solid sonata sonic
soprano source south spain spark sparta special speech sphere spider spiral spirit split sponsor spoon
spray spring square stadium stamp stand static status stereo strange street stretch strong student studio
style subject subway sugar sultan summer sunset super support supreme survive sushi sweden switch system
tactic tahiti talent target tarzan tavern teacher telecom temple tempo tennis textile theory thermos think
ticket tiger titanic toast today tokyo tomato tonight tornado toronto torso total totem tourist tower
tractor trade traffic transit trapeze travel tribal tribune trident trilogy trinity tripod triton trivial
trumpet trust tulip tunnel turbo turtle twist uncle unicorn uniform union unique update uranium urgent
vacuum valid value vampire vanilla vatican velvet vendor venice venus verona version vertigo veteran
vibrate victor video vienna viking village violet violin virgo virtual visible vision visitor visual vital
vitamin voice volcano voltage volume vortex voyage warning wedding weekend western window winter wisdom
wizard wonder world yellow young zebra zigzag zipper zodiac
`;

export function codeWords(): readonly string[] {
  return WORDS.trim().split(/\s/);
}
