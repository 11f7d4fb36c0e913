// Usage: node examples/coap/main.ts <broker> <name>=<address> ...
import { runBridge } from './bridge.ts'

const [broker = '', ...resources] = process.argv.slice(2)
if (resources.length === 0) {
  process.stderr.write(
    'expected a broker and resources: mqtt://192.0.2.20 press=coap://192.0.2.31/pressure\n',
  )
  process.exit(1)
}
const shutdown = new AbortController()
process.once('SIGTERM', () => shutdown.abort()).once('SIGINT', () => shutdown.abort())
await runBridge({
  broker,
  resources: new Map(
    resources.map((text) => {
      const [name = '', address = ''] = text.split(/=(.*)/s)
      return [name, new URL(address)]
    }),
  ),
  intervalMs: 10_000,
  signal: shutdown.signal,
})
