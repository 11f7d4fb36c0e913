// Writes a job's campaign folder: raw data files, the model, and manifests built from its recipe in the docs.
import { copyFileSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { parse, stringify } from 'yaml'
import { checkoutFolder } from '#build/common/paths.ts'
import { API_VERSION } from '#crds/common/names.ts'
import { npy } from '#data-readers/formats/testing/files.ts'
import { zip } from '#data-readers/formats/testing/zip.ts'
import { Random } from '#training/random.ts'
import type { Row } from './data.ts'
import type { Job } from './jobs.ts'

export type Recipe = Record<string, unknown> & { task?: { type: string }; rounds?: number; training?: object }

export interface FolderOptions {
  readonly seed: number
  /** Fraction of the job's rows to write. */
  readonly size: number
}

const SITES = [0, 1, 2]
const TEST_SITE = 1

/** By job name. */
export function readRecipes(): Map<string, Recipe> {
  const page = readFileSync(join(checkoutFolder, 'docs/guides/recipes.md'), 'utf8')
  const sections = [...page.matchAll(/^### (.+)\n[^]*?```yaml\n([^]*?)```/gm)]
  return new Map(
    sections.map(([, title = '', yaml = '']) => [
      title.toLowerCase().replaceAll(' ', '-'),
      parse(yaml) as Recipe,
    ]),
  )
}

/** The test file is `unseen.<format>`. Tributary does not read it. */
export function writeJobFolder(
  folder: string,
  job: Job,
  recipe: Recipe,
  { seed, size }: FolderOptions,
): void {
  const { name, generate, format = 'csv' } = job
  const rows = Math.round(size * job.rows)
  for (const site of SITES) {
    const dir = join(folder, 'data', `site-${site}`)
    mkdirSync(dir, { recursive: true })
    const data = generate({ random: new Random(seed, site), site, rows, isTest: false })
    writeFileSync(join(dir, `rows.${format}`), ENCODERS[format](data))
  }
  const test = generate({
    random: new Random(seed, SITES.length),
    site: TEST_SITE,
    rows: 3 * rows,
    isTest: true,
  })
  writeFileSync(join(folder, `unseen.${format}`), ENCODERS[format](test))
  const hasModel = recipe.task?.type !== 'Statistics'
  if (hasModel) copyFileSync(join(import.meta.dirname, 'models', `${name}.onnx`), join(folder, 'model.onnx'))
  const seeded = { ...recipe, ...(recipe.training && { training: { ...recipe.training, seed } }) }
  mkdirSync(join(folder, 'manifests'))
  writeFileSync(join(folder, 'manifests/all.yaml'), buildManifests(seeded, format, hasModel))
}

function buildManifests(recipe: Recipe, format: string, hasModel: boolean): string {
  const { time, groupBy, labelColumns, inputs, outputs, ...campaign } = recipe
  const dataset = { name: 'job', hostPath: `/srv/job/rows.${format}`, time, groupBy, labelColumns }
  const source = { storageUri: 'configmap://job/model.onnx' }
  const specs = {
    DeviceProfile: { nodeSelector: {}, datasets: [dataset] },
    ...(hasModel && { EdgeModel: { source, inputs, outputs } }),
    FederatedRound: {
      ...(hasModel && { modelRef: { name: 'job' } }),
      dataset: 'job',
      participants: { profiles: ['job'] },
      completion: { minUpdates: SITES.length },
      ...campaign,
    },
  }
  return Object.entries(specs)
    .map(([kind, spec]) =>
      stringify({ apiVersion: API_VERSION, kind, metadata: { name: 'job' }, spec }, { version: '1.1' }),
    )
    .join('---\n')
}

const ENCODERS = {
  csv: (rows: readonly Row[]): string =>
    [Object.keys(rows[0] ?? {}), ...rows.map((row) => Object.values(row))]
      .map((cells) => `${cells.map(formatCell).join(',')}\n`)
      .join(''),
  jsonl: (rows: readonly Row[]): string => rows.map((row) => `${JSON.stringify(row)}\n`).join(''),
  npz: (rows: readonly Row[]): Buffer => {
    const collect = (name: string): number[] => rows.flatMap((row) => row[name] as number[])
    return zip({
      'image.npy': npy(
        "'<f4'",
        `(${rows.length}, 1, 12, 12)`,
        Buffer.from(Float32Array.from(collect('image')).buffer),
      ),
      'mask.npy': npy("'|u1'", `(${rows.length}, 12, 12)`, Buffer.from(collect('mask'))),
    })
  },
}

function formatCell(cell: Row[string]): string {
  return typeof cell === 'number' ? String(Number(cell.toFixed(4))) : String(cell)
}
