// Decides which URLs the hub may request for a model. The URL is untrusted, because any EdgeModel author can set
// it. Link-local addresses are denied, because they reach cloud metadata services. Opens no connections.
import { BlockList, isIP, type LookupFunction } from 'node:net'

/** `*`, or http[s]://host[:port][/path], where the host may start with `*.`. */
export const SOURCE_PATTERN =
  /^(\*|https?:\/\/((\*\.)?[A-Za-z0-9_][A-Za-z0-9._-]*|\[[0-9A-Fa-f:.]+\])(:[0-9]{1,5})?(\/[^\s?#*]*)?)$/

/** Every HTTPS URL. Plain HTTP needs an entry of its own. */
export const ALL_SOURCES = '*'

export class SourceDeniedError extends Error {
  override name = 'SourceDeniedError'
}

const LINK_LOCAL = new BlockList()
LINK_LOCAL.addSubnet('169.254.0.0', 16, 'ipv4')
LINK_LOCAL.addSubnet('fe80::', 10, 'ipv6')
// 169.254.0.0/16 inside IPv6: mapped, compatible, translated, NAT64 (well-known and local prefix), and 6to4.
for (const prefix of ['::ffff:', '::', '::ffff:0:', '64:ff9b::', '64:ff9b:1::'])
  LINK_LOCAL.addSubnet(`${prefix}a9fe:0`, 112, 'ipv6')
LINK_LOCAL.addSubnet('2002:a9fe::', 32, 'ipv6')

/** Returns false for a host name. */
function isLinkLocal(host: string): boolean {
  const address = host.replace(/^\[(.*)\]$/, '$1').replace(/%.*/, '')
  const family = isIP(address)
  return family !== 0 && LINK_LOCAL.check(address, family === 4 ? 'ipv4' : 'ipv6')
}

/** Throws SourceDeniedError. `denyLinkLocal` checks host names again when they are resolved. */
export function assertSourceAllowed(url: URL, allowed: readonly string[]): void {
  // The URL parser has already normalized forms such as 0xa9fe0001.
  if (isLinkLocal(url.hostname))
    throw new SourceDeniedError(`${url.hostname} is a link-local address, which is always denied`)
  if (allowed.some((source) => matches(url, source))) return
  const listed = allowed.map((source) => (source === ALL_SOURCES ? 'HTTPS URLs' : source))
  const remedy = allowed.length > 0 ? `allows only ${listed.join(', ')}` : 'allows no https source'
  const plain = url.protocol === 'http:' ? '; plain HTTP needs an entry that starts with http://' : ''
  throw new SourceDeniedError(`${url.origin} is denied: the chart value hub.allowedSources ${remedy}${plain}`)
}

function matches(url: URL, entry: string): boolean {
  if (entry === ALL_SOURCES) return url.protocol === 'https:'
  const source = new URL(entry)
  if (source.protocol !== url.protocol) return false
  const host = normalizeHost(url)
  const pattern = normalizeHost(source)
  const isSameHost = pattern.startsWith('*.') ? host.endsWith(pattern.slice(1)) : host === pattern
  return isSameHost && url.port === source.port && isUnderPath(url.pathname, source.pathname)
}

const normalizeHost = ({ hostname }: URL): string => hostname.replace(/\.$/, '')

function isUnderPath(path: string, prefix: string): boolean {
  if (prefix === '/') return true
  // The parser resolves `/../`, but some servers also resolve `..%2f` and `..;`.
  if (/(\.|%2e){2}(%2f|%5c|%25|;)/i.test(path)) return false
  return path === prefix || path.startsWith(prefix.endsWith('/') ? prefix : `${prefix}/`)
}

/** Wraps a DNS lookup. The socket connects to exactly the checked addresses, which prevents DNS rebinding. */
export function denyLinkLocal(lookup: LookupFunction): LookupFunction {
  return (hostname, options, callback) => {
    lookup(hostname, options, (error, result, family) => {
      if (error) {
        callback(error, result, family)
        return
      }
      const addresses = typeof result === 'string' ? [result] : result.map(({ address }) => address)
      const denied = addresses.find(isLinkLocal)
      const message = `${hostname} resolves to the link-local address ${denied ?? ''}, which is always denied`
      callback(denied === undefined ? null : new SourceDeniedError(message), result, family)
    })
  }
}
