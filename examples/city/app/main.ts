// The city's cloud application. It knows the traffic only from Tributary's twins API, and needs only Node.js 26.
import type { Server } from 'node:http'
import type { AddressInfo } from 'node:net'
import { City } from './city.ts'
import map from './map.json' with { type: 'json' }
import { startServer } from './server.ts'
import { followTwins } from './twins.ts'

const DEFAULT_PORT = 8088
const log = (line: string): void => console.log(line)

function readSetting(name: string): string {
  const value = process.env[name]
  if (!value) throw new Error(`the environment variable ${name} is not set; see README.md`)
  return value
}

/** Without PORT, a free port replaces the default one if that is taken. */
async function listen(city: City): Promise<Server> {
  const port = process.env['PORT']
  if (port === undefined) return startServer(city, DEFAULT_PORT).catch(() => startServer(city, 0))
  if (!/^\d+$/.test(port)) throw new Error(`PORT: ${JSON.stringify(port)} is not a port number`)
  return startServer(city, Number(port))
}

// The first process of a container has no default action for this signal.
process.on('SIGTERM', () => process.exit())

try {
  const path = `/v1/namespaces/${readSetting('TWINS_NAMESPACE')}/deviceprofiles/city/twins/events`
  const url = URL.parse(path, readSetting('TWINS_URL'))
  if (url?.protocol !== 'https:') throw new Error('TWINS_URL: expected https://HOST:PORT')
  const source = { url, caFile: readSetting('TWINS_CA_FILE'), tokenFile: readSetting('TWINS_TOKEN_FILE') }
  const city = new City(map, log)
  const server = await listen(city)
  log(`The city is at http://127.0.0.1:${(server.address() as AddressInfo).port}/`)
  for await (const event of followTwins(source)) city.apply(event, Date.now())
} catch (error) {
  console.error(error instanceof Error ? error.message : error)
  process.exit(1)
}
