// `tributary init`: writes a campaign folder for the user's own data.
import { basename, join, resolve } from 'node:path'
import { sanitize } from '#insights/sanitize.ts'
import { readBounded } from '#lib/files/bounded.ts'
import { formatClauses, formatList } from '#lib/text/shorten.ts'
import { MANIFESTS_DIR } from '#local/folder/manifests.ts'
import { formatCommand } from '#local/folder/trainers.ts'
import { isBlocker } from '#simulation/start/finding.ts'
import { MAX_MODEL_BYTES } from '#training/onnx/max-model-bytes.ts'
import { readModel } from '#training/onnx/read.ts'
import { isTflite } from '#training/tflite/file/model.ts'
import { checkFolder } from '../check/folder.ts'
import { SCHEMA_COMMENT, writeEditorSchema } from '../new/editor-schema.ts'
import type { InitFlags } from './flags.ts'
import { prepareMedia } from './media/prepare.ts'
import { withTraining } from './model/propose-training.ts'
import type { Proposal } from './proposal.ts'
import { type Ask, withAnswers } from './question.ts'
import { MODEL_FILE, renderManifests } from './render.ts'
import { toName, withPath } from './sources.ts'
import { buildTableModel, prepareTables } from './tables/prepare.ts'
import { checkEmpty, writeFolder } from './write-folder.ts'

/** Returns the lines to print. Without `ask`, an open question is an error. */
export async function init(folder: string, flags: InitFlags, ask?: Ask): Promise<string[]> {
  checkEmpty(folder)
  const name = toName(basename(resolve(folder)), 'campaign')
  const supplied = flags.model === undefined ? undefined : await readModelFile(flags.model)
  const prepared = await withAnswers(
    flags,
    ask,
    async (answered) =>
      (await prepareMedia(name, answered, supplied)) ?? (await prepareTables(name, answered, supplied)),
  )
  const proposal = withTraining(prepared.proposal, !supplied)
  const manifests = [...renderManifests(name, proposal)].map(([file, text]) => ({
    path: join(MANIFESTS_DIR, file),
    content: SCHEMA_COMMENT + text,
  }))
  const model = { path: MODEL_FILE, content: supplied ?? buildTableModel(proposal) }
  const advice = await writeFolder(folder, [...manifests, model, ...prepared.entries], async () => {
    // Reading a large table or decoding every file takes time and memory that grow with the data.
    const isQuick = prepared.isPartial === true || proposal.dataset.fields.labels !== undefined
    const found = await verify(folder, isQuick, flags)
    writeEditorSchema(folder)
    return found
  })
  return summarize(folder, { ...proposal, warnings: [...proposal.warnings, ...advice] }, flags).map(sanitize)
}

/** Unless it is a draft, throws if `check --strict` fails or a node cannot use its data. Returns the findings. */
async function verify(folder: string, isQuick: boolean, { draft }: InitFlags): Promise<string[]> {
  // The time does not matter, because the manifests have no schedule.
  const { findings } = await checkFolder(folder, 0, isQuick)
  const errors = findings.filter((finding) => isBlocker(finding) || finding.nodes !== undefined)
  const causes = errors.map(({ message }) => message)
  if (errors.length > 0 && !draft)
    throw new Error(
      `nothing was written, because the campaign could not train: ${formatClauses(causes, 3)}. To get manifests that you can correct, add --draft`,
    )
  const advice = findings.filter((finding) => finding.kind === 'Advice' && !errors.includes(finding))
  return [...causes.map((text) => `cannot train yet: ${text}`), ...advice.map(({ message }) => message)]
}

async function readModelFile(path: string): Promise<Uint8Array> {
  const bytes = await readBounded(path, MAX_MODEL_BYTES)
  if (isTflite(bytes))
    throw new Error(
      `--model ${path}: init takes only ONNX files; docs/guides/tflite.md shows how to start from a .tflite file`,
    )
  await withPath(`--model ${path}`, Promise.resolve(bytes).then(readModel))
  return bytes
}

function summarize(folder: string, proposal: Proposal, flags: InitFlags): string[] {
  const { task, rows, model, notes, warnings } = proposal
  const [{ column, classes } = {}] = model.fields.outputs ?? []
  const inputs = (model.fields.inputs ?? []).flatMap(
    ({ columns, image }) => columns?.map(({ name }) => name) ?? (image ? 'images' : 'audio'),
  )
  const nodes = [...rows].map(([node, count]) => `${node} (${count})`)
  return [
    `${folder}: ${task}${column === undefined ? '' : ` of ${column}`}${classes ? ` (${formatList(classes, 10)})` : ''}`,
    `  nodes   ${formatList(nodes, 8)}`,
    ...(proposal.layout === undefined ? [] : [`  layout  ${proposal.layout}`]),
    `  inputs  ${formatList(inputs, 12)}`,
    `  model   ${flags.model ?? 'built in'}`,
    ...notes.map((text) => `note: ${text}`),
    ...warnings.map((text) => `warning: ${text}`),
    `The comments in ${join(folder, MANIFESTS_DIR)} explain each guess. Next: tributary run ${formatCommand([folder, '--out', join(folder, 'trained')])}`,
  ]
}
