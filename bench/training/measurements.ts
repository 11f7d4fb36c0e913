import { createInterface } from 'node:readline/promises'

type Run = () => Promise<unknown>

/** Replies to each line of stdin with the time of a step. The first request of each kind also warms up. */
export async function serveMeasurements<Request extends { steps: number }>(
  getKey: (request: Request) => unknown[],
  prepare: (request: Request) => Promise<Run>,
): Promise<void> {
  const prepared = new Map<string, Run>()
  async function measure(request: Request): Promise<object> {
    const key = JSON.stringify(getKey(request))
    const run = prepared.get(key) ?? (await prepare(request))
    if (!prepared.has(key)) await run()
    prepared.set(key, run)
    const wall = performance.now()
    const cpu = process.cpuUsage()
    await run()
    const { user, system } = process.cpuUsage(cpu)
    return {
      cpu: (user + system) / 1e6 / request.steps,
      wall: (performance.now() - wall) / 1e3 / request.steps,
      memory: process.resourceUsage().maxRSS * 1024,
    }
  }
  process.stdout.write('{}\n')
  for await (const line of createInterface({ input: process.stdin })) {
    const reply = await measure(JSON.parse(line) as Request).catch((error: unknown) => ({
      error: String(error),
    }))
    process.stdout.write(`${JSON.stringify(reply)}\n`)
  }
}
