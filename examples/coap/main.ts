// Usage: node examples/coap/main.ts <broker> <name>=<address> ...
import { runBridge } from './bridge.ts'

const [broker = '', ...resources] = process.argv.slice(2)
if (resources.length === 0) {
  process.stderr.write(
    'expected a broker and resources: mqtt://192.0.2.20 press=coap://192.0.2.31/pressure\n',
  )
  process.exit(1)
}
const ending = new AbortController()
process.once('SIGTERM', () => ending.abort()).once('SIGINT', () => ending.abort())
await runBridge({
  broker,
  resources: new Map(
    resources.map((text) => {
      const [name = '', address = ''] = text.split(/=(.*)/s)
      return [name, new URL(address)]
    }),
  ),
  everyMs: 10_000,
  signal: ending.signal,
})
