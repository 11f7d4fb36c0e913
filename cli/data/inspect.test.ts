// Tests the output and exit status of `tributary data inspect`.
import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { API_VERSION } from '#crds/common/names.ts'
import { writeCampaign } from '../testing/campaign-folder.ts'
import type { Inspection } from './inspect-device.ts'
import { type InspectFlags, inspectFolder } from './inspect-folder.ts'
import { CLI_PROGRAM } from '../testing/entry.ts'

let folder: string
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'tributary-inspect-'))
})
afterEach(() => {
  vi.restoreAllMocks()
  rmSync(folder, { recursive: true })
})

async function inspect(flags: Partial<InspectFlags> = {}) {
  const written = { stdout: '', stderr: '' }
  for (const name of ['stdout', 'stderr'] as const)
    vi.spyOn(process[name], 'write').mockImplementation((text) => Boolean((written[name] += String(text))))
  const status = await inspectFolder(folder, { samples: 2, ...flags })
  vi.restoreAllMocks()
  return { status, ...written }
}

async function inspectAsJson(flags: Partial<InspectFlags> = {}) {
  const { status, stdout } = await inspect({ ...flags, json: true })
  return { status, ...(JSON.parse(stdout) as { devices: Inspection[]; notes: string[] }) }
}

/**
 * Writes a folder that has neither a model file nor a FederatedRound. If `model` is given, it becomes the spec of an
 * EdgeModel.
 */
function writeFolder(files: Record<string, string>, dataset: object, model?: object): void {
  const write = (kind: string, spec: object): void => {
    const manifest = { apiVersion: API_VERSION, kind, metadata: { name: 'plant' }, spec }
    writeFileSync(join(folder, `${kind}.json`), JSON.stringify(manifest))
  }
  write('DeviceProfile', {
    nodeSelector: {},
    datasets: [{ name: 'rows', hostPath: '/srv/rows.csv', ...dataset }],
  })
  if (model) write('EdgeModel', { source: { storageUri: 'configmap://plant/model.onnx' }, ...model })
  for (const [device, text] of Object.entries(files)) {
    mkdirSync(join(folder, 'data', device), { recursive: true })
    writeFileSync(join(folder, 'data', device, 'rows.csv'), text)
  }
}

const LOG = [
  'time;temp;rain;state',
  '2026-03-01T00:01:00Z;0,1;;ok',
  '2026-03-01T00:00:00Z;21,5;3;fault',
  'soon;1;1;ok',
  '',
].join('\n')
const MODEL = {
  inputs: [
    {
      columns: [
        { name: 'temp', scale: { type: 'Fixed', fixed: { center: 20, width: 5 } } },
        { name: 'rain', missing: { type: 'Mean' } },
      ],
    },
  ],
  outputs: [{ column: 'state', classes: ['ok', 'fault', 'off'] }],
}

describe('data inspect without a model file or FederatedRound', () => {
  it('reports unscaled samples, columns, classes and skipped rows as JSON', async () => {
    writeFolder({ a: LOG }, { time: { column: 'time' } }, MODEL)
    expect(await inspectAsJson()).toMatchObject({
      status: 0,
      notes: [expect.stringContaining('there is no FederatedRound')],
      devices: [
        {
          name: 'a',
          rows: 2,
          samples: 2,
          skipped: { invalidTime: 1 },
          notes: [],
          error: null,
          files: [{ format: 'CSV', delimiter: ';', decimal: ',', headerLine: 1 }],
          timeFormat: 'ISO 8601',
          columns: [
            { name: 'temp', role: 'input', minimum: 0.1, maximum: 21.5, missingShare: 0 },
            { name: 'rain', role: 'input', minimum: 3, maximum: 3, missingShare: 0.5 },
            { name: 'state', role: 'label' },
          ],
          classes: [
            { name: 'ok', samples: 1 },
            { name: 'fault', samples: 1 },
            { name: 'off', samples: 0 },
          ],
          examples: [
            { inputs: [21.5, 3], labels: [1] },
            { inputs: [0.1, null], labels: [0] },
          ],
        },
      ],
    })
  })

  it('prints a human-readable report without --json', async () => {
    writeFolder({ a: LOG }, { time: { column: 'time' } }, MODEL)
    const { stdout } = await inspect({ samples: 1 })
    expect(stdout).toMatch(
      /^a: data set rows for EdgeModel plant\n {2}format +CSV, .*delimiter ";".*header in line 1\n/,
    )
    expect(stdout).toMatch(/\n +rain +input +3 +3 +50\.0 %\n/)
    expect(stdout).toMatch(
      /\n {2}skipped +1 invalidTime: .*\n +line 4, .*\n {2}warning +33\.3 % of the data is dropped/,
    )
    expect(stdout).toMatch(/local times are in UTC\n +2026-03-01T00:00:00.000Z to 2026-03-01T00:01:00.000Z\n/)
    expect(stdout).toContain('  examples  21.5 3 -> 1  (2026-03-01T00:00:00.000Z)\n\n')
  })

  it("continues with the other devices and exits with 1 when one device's data is rejected", async () => {
    writeFolder({ a: 'x,other\n1,2\n', b: 'x,y\n1,2\n', c: 'x,y\n' }, { labelColumns: ['y'] })
    const { status, devices } = await inspectAsJson()
    expect([status, ...devices.map(({ samples, error }) => [samples, error?.split(':')[0]])]).toEqual([
      1,
      [0, 'DatasetMismatch'],
      [1, undefined],
      [0, 'DatasetMismatch'],
    ])
    expect(await inspectAsJson({ device: 'b' })).toMatchObject({ status: 0, devices: [{ name: 'b' }] })
  })

  it('drops the pandas index column', async () => {
    writeFolder({ a: ',x,y\n0,1.5,2\n1,2.5,3\n' }, { labelColumns: ['y'] })
    expect((await inspectAsJson()).devices[0]?.examples[1]).toEqual({ inputs: [2.5], labels: [3] })
  })

  it('escapes control characters in column names', async () => {
    writeFolder({ a: 'x\u001B[2J,y\n1,2\n' }, { labelColumns: ['y'] })
    expect((await inspect()).stdout).toContain(' x\\u001b[2J ')
  })

  it('exits with 2 for a device that does not exist', async () => {
    writeFolder({ a: LOG }, {})
    const stderr = '--device z: unknown device; expected one of a\n'
    expect(await inspect({ device: 'z' })).toEqual({ status: 2, stdout: '', stderr })
  })
})

describe('data inspect on a complete campaign folder', () => {
  it('runs from the command line and reports the same holdout split as training', () => {
    writeCampaign(folder)
    const output = execFileSync(process.execPath, [
      CLI_PROGRAM,
      'data',
      'inspect',
      folder,
      '--json',
      '--samples=0',
    ])
    const device = { samples: 41, heldOut: 8, classes: null, error: null, examples: [] }
    expect(JSON.parse(output.toString())).toMatchObject({ devices: [device, device], notes: [] })
  })

  it('rejects data that a training pod would reject', async () => {
    writeCampaign(folder)
    writeFileSync(join(folder, 'data/a/rows.csv'), 'a,b,c,d,target,other\n1,2,3,4,5,6\n')
    const { status, devices } = await inspectAsJson()
    expect([status, devices[0]?.error]).toEqual([1, expect.stringMatching(/^DatasetMismatch: /)])
  })

  it('reads the data and adds a note if the model file is missing', async () => {
    writeCampaign(folder)
    rmSync(join(folder, 'model.onnx'))
    const notes = [expect.stringMatching(/not checked against the model.*model\.onnx/)]
    expect(await inspectAsJson()).toMatchObject({
      status: 0,
      notes,
      devices: [{ samples: 41 }, { samples: 41 }],
    })
  })
})

it('prints the file name, line text and column name that an error cites by number', async () => {
  const files = { csv: 'temp,y\r\n1,0\r\nI/O Timeout,0\r\n', json: '{"temp":1,"operator":"Smith","y":0}\n' }
  writeFolder(files, { hostPath: '/srv/logs', files: '*.csv', labelColumns: ['y'] })
  const { devices } = await inspectAsJson()
  expect(devices.map(({ errorAt }) => errorAt)).toEqual([
    ['file 1 of 1 by name: rows.csv', 'line 3: I/O Timeout,0'],
    ['file 1 of 1 by name: rows.csv', `line 1: ${files.json.trim()}`, 'column 2: operator'],
  ])
  expect(devices.map(({ error }) => error).join()).not.toMatch(/Timeout|Smith|operator/)
})

it('shows the locations of skipped rows and lists only the columns in use', async () => {
  writeFolder({ a: ',temp,y\n0,1,0\n1,2,\n' }, { hostPath: '/srv/logs', files: '*.csv', labelColumns: ['y'] })
  const [device] = (await inspectAsJson()).devices
  expect(device?.skippedAt).toEqual(['rows.csv: line 3, column "y" is empty'])
  expect(device?.columns.map(({ name }) => name)).toEqual(['temp', 'y'])
})

it('exits with 2 if no label column is configured', async () => {
  writeFolder({ a: 'x,y\n1,0\n' }, {})
  const { status, stderr } = await inspect()
  expect([status, stderr]).toEqual([2, expect.stringContaining('name it in labelColumns')])
})

it.each([
  {
    what: 'arrays and ignored values',
    rows: '{"x":[[1,2],[3,4]],"y":[0,-100]}\n',
    model: { inputs: [{ columns: [{ name: 'x' }] }], outputs: [{ column: 'y', ignore: [-100] }] },
    shows: [/x \[2, 2\] +input +1 +4/, /y \[2\] +label/, /1 of 2 values are ignored/, /1 2 3 4 -> 0 ignored/],
  },
  {
    what: 'steps and scale',
    rows: 'x,y\n1,10\n2,20\n3,30\n',
    model: { outputs: [{ column: 'y', ahead: 1, steps: 2, scale: { type: 'Standard' } }] },
    shows: [/2 steps, from 1 to 2 rows after/, /scale Standard/, /1 -> 20 30/],
  },
  {
    what: 'an autoencoder',
    rows: 'a,b\n1,2\n',
    model: { outputs: [{ reconstruct: true }] },
    shows: [/label +none: the model reconstructs/, /examples +1 2\n/],
  },
])('shows the label of a model with $what', async ({ rows, model, shows }) => {
  writeFolder({ a: rows }, {}, model)
  const { status, stdout } = await inspect()
  for (const text of shows) expect(stdout).toMatch(text)
  expect(status).toBe(0)
})
