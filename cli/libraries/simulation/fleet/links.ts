// A virtual device's actual link: as fleet.yaml says, or else as its DeviceProfile declares, within `linkFraction`.
import { resolveLink, type Link, type RateLimits, type ResolvedLink } from '#crds/device-profile/link.ts'
import type { DeviceSpeed } from './speeds-and-outages.ts'

const DEFAULT_LINK = { downBytesPerSecond: 1e6, upBytesPerSecond: 1e6, latencySeconds: 0 }

/**
 * @param selects whether a campaign of the folder sets `selection`. Otherwise a link with only `bandwidth` is just the
 * basis of `linkFraction`, as in 0.2.0.
 */
export function resolveDeviceLink(
  { bytesPerSecond, uploadBytesPerSecond }: DeviceSpeed,
  { link, ...limits }: RateLimits & { readonly link?: Link },
  selects: boolean,
): ResolvedLink {
  const applies = link && (selects || Object.keys(link).some((field) => field !== 'bandwidth'))
  const declared = applies ? resolveLink(link) : DEFAULT_LINK
  const { bytesPerSecond: upLimit = Infinity, downloadBytesPerSecond: downLimit = upLimit } = limits
  return {
    downBytesPerSecond: Math.min(bytesPerSecond ?? declared.downBytesPerSecond, downLimit),
    upBytesPerSecond: Math.min(uploadBytesPerSecond ?? bytesPerSecond ?? declared.upBytesPerSecond, upLimit),
    latencySeconds: declared.latencySeconds,
  }
}
