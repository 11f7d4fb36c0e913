// `tributary init`: writes a campaign folder for the user's own data.
import { existsSync } from 'node:fs'
import { basename, join, resolve } from 'node:path'
import { sanitize } from '#insights/sanitize.ts'
import { MANIFESTS_DIR } from '#local/folder/manifests.ts'
import { formatCommand } from '#local/folder/trainers.ts'
import type { StartFinding } from '#start-check/finding.ts'
import { MAX_MODEL_BYTES } from '#training/onnx/max-model-bytes.ts'
import { readModel } from '#training/onnx/read.ts'
import { isTflite } from '#training/tflite/file/model.ts'
import { readBounded } from '#util/files/bounded.ts'
import { formatClauses } from '#util/text/shorten.ts'
import { SCHEMA_COMMENT, writeEditorSchema } from '../new/editor-schema.ts'
import { requireRuntime } from '../platform.ts'
import { formatRemarks, note, type Remark, warn } from './decisions.ts'
import { toLabeler } from './events/labeler.ts'
import { readEventLog } from './events/log.ts'
import type { InitFlags } from './flags.ts'
import type { InitContext } from './live/progress.ts'
import { prepareMedia } from './media/prepare.ts'
import { buildTableModel } from './model/build-table-model.ts'
import { checkChoice, chooseModel } from './model/choose-model.ts'
import { proposeTraining } from './model/propose-training.ts'
import type { Prepare } from './prepared.ts'
import { withGuarantee } from './privacy/with-guarantee.ts'
import { extend, type Proposal, toDraft } from './proposal.ts'
import { type Ask, withAnswers } from './question.ts'
import { MODEL_FILE, renderKustomization, renderManifests } from './render.ts'
import { parseAllSettings, type Request, toRequest } from './settings.ts'
import { listSiteSteps, prepareSites } from './sites/prepare.ts'
import { toName, withPath } from './sources.ts'
import { summarize } from './summary.ts'
import { prepareTables } from './tables/prepare.ts'
import { type Campaign, isError, tryProposal } from './try-proposal.ts'
import { checkEmpty, type Entry, writeFolder } from './write-folder.ts'

/** Only listening shows progress and needs the time. */
const UNATTENDED: InitContext = { show: () => undefined, isTerminal: false, now: () => 0 }

/** Returns the lines to print. Without `ask`, an open question is an error. */
export async function init(
  folder: string,
  flags: InitFlags,
  ask?: Ask,
  context = UNATTENDED,
): Promise<string[]> {
  checkEmpty(folder)
  if (!flags.draft) await requireRuntime()
  const name = toName(basename(resolve(folder)), 'campaign')
  const { epsilon } = flags
  // The noise grows with the number of parameters.
  const choice = flags.model === undefined && epsilon !== undefined ? 'linear' : chooseModel(flags.model)
  const supplied = choice === 'file' ? await readModelFile(flags.model ?? '') : undefined
  const { given, ofEvents } = parseAllSettings(flags)
  const complement = (answered: InitFlags): Request => ({ ...toRequest(answered, given), ofEvents })
  // Listening happens once, however many questions follow.
  const prepare = isLive(flags)
    ? await (await import('./live/prepare.ts')).listen(name, complement(flags), context)
    : prepareFiles
  const prepared = await withAnswers(flags, ask, (answered) => prepare(name, complement(answered), supplied))
  const proposed = extend(prepared.proposal, (draft) =>
    epsilon === undefined ? checkChoice(draft, choice) : [],
  )
  const complete = (proposal: Proposal, isCertain: boolean): Proposal =>
    epsilon === undefined
      ? extend(proposal, (draft) => proposeTraining(draft, choice, isCertain))
      : withGuarantee(proposal, choice, epsilon)
  const describe = (proposal: Proposal): Campaign => ({
    manifests: [...renderManifests(name, proposal)].map(([file, text]) => ({
      path: join(MANIFESTS_DIR, file),
      content: SCHEMA_COMMENT + text,
    })),
    model: supplied ?? buildTableModel(toDraft(proposal), choice),
  })
  const { proposal, findings } = await tryProposal(
    folder,
    { ...prepared, proposal: proposed },
    complete,
    describe,
  )
  const final = extend(proposal, (draft) => judge(findings, draft, flags))
  const files = [...listFiles(name, describe(final)), ...prepared.entries]
  await writeFolder(folder, files, () => writeEditorSchema(folder))
  const steps =
    prepared.listSteps?.(folder) ??
    (final.siteDataset === undefined ? listNextSteps(folder, name) : listSiteSteps(folder))
  return [...summarize(folder, toDraft(final), flags), ...steps].map(sanitize)
}

/** Throws if a flag does not fit the kind of `--data`. */
function isLive({ data, ...flags }: InitFlags): boolean {
  // A mistyped address must not be quoted as a missing file, because it may have a password.
  if (data.some((path) => /^[\w.+-]+:\/|^[^/]*:.*@/.test(path) && !existsSync(path))) return true
  const stray = (['listen', 'rebirth', 'browse', 'security', 'secret'] as const).find(
    (flag) => flags[flag] !== undefined,
  )
  if (stray) throw new Error(`--${stray} applies only to --data mqtt://… or opc.tcp://…; remove it`)
  return false
}

const prepareFiles: Prepare = async (...input) => {
  const [name, request] = input
  const log = await readEventLog(name, request)
  if (log) return await prepareTables(...input, toLabeler(name, log))
  return (await prepareSites(...input)) ?? (await prepareMedia(...input)) ?? (await prepareTables(...input))
}

function listFiles(name: string, { manifests, model }: Campaign): Entry[] {
  const paths = manifests.map(({ path }) => path)
  const kustomization = { path: 'kustomization.yaml', content: renderKustomization(name, paths) }
  return [...manifests, kustomization, { path: MODEL_FILE, content: model }]
}

/** Unless it is a draft, throws if the campaign cannot start or a node cannot use its data. Returns the warnings. */
function judge(findings: readonly StartFinding[], { decisions }: Proposal, { draft }: InitFlags): Remark[] {
  const causes = findings.filter(isError).map(({ message }) => message)
  const advice = findings.flatMap((finding) =>
    finding.kind === 'Unchecked' || isError(finding) ? [] : finding.message,
  )
  const notes = findings.flatMap(({ onlyAdvice, message }) => (onlyAdvice ? note('check', message) : []))
  const warnings = [...causes.map((text) => `cannot train yet: ${text}`), ...advice]
  if (causes.length === 0 || draft) return [...notes, ...warnings.map((text) => warn('check', text))]
  const error = `nothing was written, because the campaign could not train: ${formatClauses(causes, 3)}. Give a setting of the data set with --set, or add --draft to get manifests that you can correct`
  // A wrong guess often shows in a warning, and causes the error.
  throw new Error(
    [error, ...[...formatRemarks(decisions, 'warning'), ...advice].map((text) => `Warning: ${text}`)].join(
      '. ',
    ),
  )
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

/** The last line is the command to run now, so that it can be pasted. */
function listNextSteps(folder: string, name: string): string[] {
  const out = join(folder, 'trained')
  const format = (...words: string[]): string => formatCommand(['tributary', ...words])
  return [
    `Once it is trained, apply the model to a file with: ${format('predict', join(out, `${name}.onnx`), 'FILE')}`,
    `To rehearse with the programs of a cluster, and to serve the model: ${format('run', folder, '--serve')}`,
    'Next, train the model and see whether federating helps:',
    `  ${format('simulate', folder, '--out', out)}`,
  ]
}
