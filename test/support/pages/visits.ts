const scripts = (...names: string[]) => ["rivulet.js", ...names.map((name) => `rivulet-${name}.js`)];

/** The scripts that each kind of visit downloads, and their budget in gzipped bytes. */
export const VISITS = {
  "a viewer who is alone": { scripts: scripts("hls", "waiting-reports"), budget: 35_600 },
  "a viewer who is alone for a long video": {
    scripts: scripts("hls", "waiting-reports", "spill"),
    budget: 42_550,
  },
  "a viewer who cannot share": { scripts: scripts("hls", "waiting-reports", "diagnosis"), budget: 42_550 },
  "a viewer who is told why nothing is saved": {
    scripts: scripts("hls", "waiting-reports", "diagnosis", "advice"),
    budget: 49_850,
  },
  "a viewer with a peer": {
    scripts: scripts("hls", "waiting-reports", "viewer", "worker"),
    budget: 207_650,
  },
  "a site's visitor who is alone": { scripts: scripts("waiting-reports"), budget: 28_100 },
  "a site's visitor with a peer": {
    scripts: scripts("waiting-reports", "site", "core", "worker"),
    budget: 229_450,
  },
};
