/** The entry of a list that allows an origin: that origin, or a pattern such as `https://*.video.example`, for all its subdomains. */
export function findOrigin(origins: readonly string[], origin: string): string | undefined {
  if (origins.includes(origin)) return origin;
  return origins.find((one) => {
    const [scheme = "", domain] = one.split("*");
    return domain && origin.startsWith(scheme) && origin.endsWith(domain);
  });
}
