// Runs the checks of charts/gitops, and the rules of kstatus, on recorded statuses. Needs kubectl but no API server.
import { readFileSync } from 'node:fs'
import path from 'node:path'
import { evaluate } from '@marcbachmann/cel-js'
import { beforeAll, expect, it } from 'vitest'
import { parse } from 'yaml'
import { checkoutFolder } from '#build/common/paths.ts'
import { run } from '#build/common/run.ts'
import { runTool } from '#build/tools/tools.ts'
import { findReason } from '#crds/problems/problems.ts'
import { ensureCondaProgram } from '#e2e/storage/conda-program.ts'
import { computeKstatus, type Kstatus } from '#operator/testing/kstatus.ts'
import { type Recorded, STATUSES_FILE } from './statuses.ts'

const NOT_PROCESSED = ['Progressing', 'InProgress', 'InProgress'] as const
const WAITING = NOT_PROCESSED
const READY = ['Healthy', 'Current', 'Current'] as const
const FAILED = ['Degraded', 'Failed', 'Failed'] as const
const INTENDED = ['Suspended', 'InProgress', 'Current'] as const

/** The results of Argo CD, of Flux, and of Flux with the expressions. */
const EXPECTED: Record<string, readonly [string, Kstatus, Kstatus]> = {
  'FederatedRound new': NOT_PROCESSED,
  'FederatedRound stale': NOT_PROCESSED,
  'FederatedRound ModelNotFound': WAITING,
  'FederatedRound RoundRunning': READY,
  'FederatedRound RoundsDone': READY,
  'FederatedRound Suspended': INTENDED,
  'FederatedRound OutsideWindow': INTENDED,
  'FederatedRound ModelRefused': FAILED,
  'EdgeModel new': NOT_PROCESSED,
  'EdgeModel stale': NOT_PROCESSED,
  'EdgeModel Measuring': WAITING,
  'EdgeModel AllAgentsUpdated': READY,
  'EdgeModel RolledBack': READY,
  'EdgeModel Paused': INTENDED,
  'EdgeModel ModelRefused': FAILED,
  'EdgeModel ProgressDeadlineExceeded': ['Degraded', 'InProgress', 'Failed'],
  'DeviceProfile new': NOT_PROCESSED,
  'DeviceProfile stale': NOT_PROCESSED,
  'DeviceProfile NoNodesMatched': WAITING,
  'DeviceProfile NodesMatched': READY,
  'PrivacyBudget new': NOT_PROCESSED,
  'PrivacyBudget DatasetUnknown': WAITING,
  'PrivacyBudget WithinLimit': READY,
}

const getFile = (name: string): string => path.join(checkoutFolder, 'charts', 'gitops', name)
const recorded = JSON.parse(readFileSync(STATUSES_FILE, 'utf8')) as Record<string, Recorded>
const flux = parse(readFileSync(getFile('flux-health.yaml'), 'utf8')) as {
  spec: { healthCheckExprs: Record<'kind' | 'current' | 'failed', string>[] }
}

let lua: string
let settings: Record<string, string>

beforeAll(async () => {
  lua = await ensureCondaProgram('lua')
  const configMap = {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name: 'argocd-cm' },
    data: { url: 'kept' },
  }
  const patch = [
    'patch',
    '--local',
    '--filename=-',
    '--type=merge',
    `--patch-file=${getFile('argocd-health.yaml')}`,
  ]
  const output = await runTool('kubectl', [...patch, '--output=json'], {
    input: JSON.stringify(configMap),
  })
  settings = (JSON.parse(output) as { data: Record<string, string> }).data
}, 600_000)

function toLua(value: unknown): string {
  if (typeof value === 'string') return `[=====[\n${value}]=====]`
  if (value === undefined || value === null) return 'nil'
  if (typeof value !== 'object') return JSON.stringify(value)
  const fields = Array.isArray(value)
    ? value.map(toLua)
    : Object.entries(value).map(([key, field]) => `[ ${toLua(key)} ] = ${toLua(field)}`)
  return `{ ${fields.join(', ')} }`
}

async function runLua(script: string | undefined, object: object): Promise<string[]> {
  const input = `return ${toLua(script)}, ${toLua(object)}`
  return (await run(lua, [path.join(import.meta.dirname, 'sandbox.lua')], { input })).split('\n')
}

const getScript = (kind: string) => settings[`resource.customizations.health.tributary.dev_${kind}`]

function runExpressions({ kind, metadata, status }: Recorded): Kstatus | undefined {
  const check = flux.spec.healthCheckExprs.find((each) => each.kind === kind)
  if (!check) return undefined
  if (status.observedGeneration !== metadata.generation) return 'InProgress'
  if (evaluate(check.failed, { status }) === true) return 'Failed'
  return evaluate(check.current, { status }) === true ? 'Current' : 'InProgress'
}

it('has an expectation for every recorded status', () => {
  expect(Object.keys(recorded).sort()).toEqual(Object.keys(EXPECTED).sort())
})

it.each(Object.entries(recorded))('rates the health of %s', async (name, object) => {
  const [health, message] = await runLua(getScript(object.kind), object)
  const kstatus = computeKstatus({
    generation: object.metadata.generation,
    deleting: false,
    status: object.status,
  })
  expect([health, kstatus, runExpressions(object) ?? kstatus]).toEqual(EXPECTED[name])
  expect(message).toMatch(
    /new|stale/.test(name) ? /not processed/ : RegExp(`^${name.split(' ')[1] ?? ''}: .`),
  )
})

it('shows an object without any status as Progressing', async () => {
  expect(await runLua(getScript('EdgeModel'), { metadata: { generation: 1 } })).toContain('Progressing')
})

it('names the same existing reasons for Argo CD and for Flux', () => {
  const inLua = getScript('EdgeModel')?.match(/\w+(?= = true)/g) ?? []
  const inCel = flux.spec.healthCheckExprs[0]?.current.match(/(?<=')\w+(?='[,\]])/g)
  expect(inCel).toEqual(inLua)
  expect(
    inLua.filter((reason) => !findReason('EdgeModel', reason) && !findReason('FederatedRound', reason)),
  ).toEqual([])
})

it.each(['string.len("a")', '("a"):len()', 'math.abs(1)'])('denies %s, as Argo CD does', async (call) => {
  await expect(runLua(`return { status = ${call}, message = "" }`, {})).rejects.toThrow('attempt to index')
})
