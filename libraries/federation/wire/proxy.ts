// Selects a proxy from HTTPS_PROXY and NO_PROXY (upper or lower case). The proxy sees only tunneled TLS.
import { BlockList, isIP } from 'node:net'

type Environment = Readonly<Record<string, string | undefined>>

interface Target {
  readonly host: string
  readonly port: number
}

/** Returns undefined for a direct connection. Throws unless the proxy has the form `http://host:port`. */
export function proxyFor(target: Target, environment: Environment): URL | undefined {
  const [name, text] = readVariable(environment, 'https_proxy', 'HTTPS_PROXY')
  const [, exceptions] = readVariable(environment, 'no_proxy', 'NO_PROXY')
  if (text === '' || exceptions.split(/[\s,]+/).some((exception) => matchesNoProxy(target, exception)))
    return undefined
  const proxy = URL.parse(text.includes('://') ? text : `http://${text}`)
  if (proxy?.protocol === 'http:' && proxy.hostname !== '') return proxy
  // Do not quote the value; it may contain a password.
  throw new Error(`${name}: expected the address of an HTTP proxy, such as http://192.0.2.1:3128`)
}

export function proxyAddress({ hostname, port }: URL): string {
  return `${hostname}:${port === '' ? '80' : port}`
}

function readVariable(environment: Environment, ...names: readonly [string, string]): [string, string] {
  const name = names.find((one) => environment[one]) ?? names[0]
  return [name, environment[name]?.trim() ?? '']
}

/** An entry is `*`, an IP, a CIDR range, or a domain with its subdomains. All but a range may include a port. */
function matchesNoProxy({ host, port }: Target, exception: string): boolean {
  if (exception === '') return false
  const [, name = exception, onlyPort] = isIP(exception) ? [] : (/^(.*):(\d+)$/.exec(exception) ?? [])
  if (onlyPort !== undefined && Number(onlyPort) !== port) return false
  const pattern = normalizeHost(name)
  const given = normalizeHost(host)
  if (pattern === '' || pattern === given) return true
  return isIP(given) === 0 ? given.endsWith(`.${pattern}`) : isWithin(given, pattern)
}

/** Lowercases a name and strips brackets, a leading `*.` or `.`, and a trailing dot. */
function normalizeHost(name: string): string {
  return name
    .toLowerCase()
    .replace(/^\[(.*)\]$/, '$1')
    .replace(/^\*?\.?/, '')
    .replace(/\.$/, '')
}

function isWithin(address: string, range: string): boolean {
  const [network = '', length] = range.split('/')
  const maxPrefix = { 0: -1, 4: 32, 6: 128 }[isIP(network)] ?? -1
  if (length === undefined || !/^\d{1,3}$/.test(length) || Number(length) > maxPrefix) return false
  const list = new BlockList()
  list.addSubnet(network, Number(length), maxPrefix === 32 ? 'ipv4' : 'ipv6')
  return list.check(address, isIP(address) === 4 ? 'ipv4' : 'ipv6')
}
