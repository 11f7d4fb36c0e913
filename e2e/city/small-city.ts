// Runs a cheaper city with `tributary run`: only the forecast is trained, briefly and without zones.
// The caller publishes the live readings.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { connectAsync, type MqttClient } from 'mqtt'
import { parse, stringify } from 'yaml'
import { writeCity } from '#cli/new/new.ts'
import { switchNode } from '#cli/node/node.ts'
import { startTributary } from '#e2e/dashboard/command.ts'
import { generateHistory, type Reading, readSegmentDays } from '../../examples/city/messages.ts'
import { buildNodes, NODES } from '../../examples/city/nodes.ts'
import { MINUTES_PER_DAY } from '../../examples/traffic/history.ts'
import { HISTORY_MINUTES } from '../../examples/traffic/level.ts'
import { waitForAddress } from './page.ts'

/** The first node has the northwest. */
export const [NODE] = NODES
export const ROAD = 'B3B4'
const DAY = 1

export interface SmallCity extends AsyncDisposable {
  readonly url: string
  readonly client: MqttClient
  /** Fills the model's window for ROAD with one message. */
  publishRoad(state: 'free' | 'jammed'): Promise<void>
  switchNode(position: 'on' | 'off'): void
}

/** Resolves when the campaign has ended. */
export async function startSmallCity(nodeCount: number): Promise<SmallCity> {
  await using stack = new AsyncDisposableStack()
  const tempDir = mkdtempSync(join(tmpdir(), 'tributary-test-'))
  stack.defer(() => rmSync(tempDir, { recursive: true, maxRetries: 3 }))
  const folder = join(tempDir, 'city')
  writeFolder(folder, nodeCount)
  const run = startTributary(['run', folder, '--allow-programs', '--skip-alone'], {
    TMPDIR: tempDir,
    PORT: '0',
  })
  stack.defer(async () => {
    run.kill('SIGINT')
    await run.ended
  })
  // Programs start when the collectors have subscribed.
  const url = await waitForAddress(run)
  const client = await connectAsync(await waitForAddress(run, /broker: (mqtt:[^\s,]+)/))
  stack.defer(() => client.endAsync(true))
  for (const { topic, payload } of generateHistory(NODES, Date.now()))
    if (NODES.slice(0, nodeCount).some((node) => topic.includes(`/${node}/`)))
      await client.publishAsync(topic, payload, { qos: 1 })
  await waitForAddress(run, /(Serving until Ctrl-C)/)
  const readings = findExtremes()
  const resources = stack.move()
  return {
    url,
    client,
    publishRoad: async (state) => {
      const firstMs = Date.now() - HISTORY_MINUTES
      const rows = Array.from({ length: HISTORY_MINUTES }, (_, row) => ({
        ...readings[state],
        time: firstMs + row,
      }))
      await client.publishAsync(`city/${NODE}/roadside/${ROAD}`, JSON.stringify(rows), { qos: 1 })
    },
    switchNode: (position) => switchNode({ node: NODE, position, tempDir }),
    [Symbol.asyncDispose]: () => resources.disposeAsync(),
  }
}

/** The fields of the campaign and of tributary-run.yaml that differ from the example. */
interface Edited {
  spec: object
  programs: { name: string }[]
}

function writeFolder(folder: string, nodeCount: number): void {
  writeCity(folder)
  const edit = (file: string, change: (content: Edited) => void): void => {
    const content = parse(readFileSync(join(folder, file), 'utf8')) as Edited
    change(content)
    writeFileSync(join(folder, file), stringify(content))
  }
  const nodes = buildNodes(NODES).slice(0, nodeCount)
  writeFileSync(join(folder, 'manifests/nodes.yaml'), nodes.map((node) => stringify(node)).join('---\n'))
  rmSync(join(folder, 'manifests/incidents-campaign.yaml'))
  edit('manifests/congestion-campaign.yaml', ({ spec }) => {
    Object.assign(spec, {
      rounds: 3,
      hierarchy: undefined,
      completion: { minUpdates: 1, deadlineSeconds: 180 },
    })
  })
  edit('tributary-run.yaml', (content) => {
    content.programs = content.programs.filter(({ name }) => name === 'app')
  })
}

/** The readings of the node's district that had the least and the most delay around them. */
function findExtremes(): Record<'free' | 'jammed', Reading | undefined> {
  const getDelay = ({ slowdown = 0, usual_slowdown = 0 }: Reading): number => slowdown + usual_slowdown
  const readings = readSegmentDays(DAY)
    .filter(({ segment }) => segment.district === 'northwest')
    .flatMap(({ getReading }) => Array.from({ length: MINUTES_PER_DAY }, (_, minute) => getReading(minute)))
    .sort((a, b) => getDelay(a) - getDelay(b))
  return { free: readings[0], jammed: readings.at(-1) }
}
