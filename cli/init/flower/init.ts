// `tributary init --flower`: writes a campaign folder for a Flower app, from dry runs of its ServerApp.
import { basename, join, resolve } from 'node:path'
import { sanitize } from '#insights/sanitize.ts'
import { MANIFESTS_DIR } from '#local/folder/manifests.ts'
import { formatCommand } from '#local/folder/trainers.ts'
import { blocksRun } from '#start-check/finding.ts'
import { formatList } from '#util/text/shorten.ts'
import { checkFolder } from '../../check/folder.ts'
import { SCHEMA_COMMENT, writeEditorSchema } from '../../new/editor-schema.ts'
import type { FlowerFlags } from '../flags.ts'
import { EDGE_NODES, render, renderKustomization } from '../render.ts'
import { findSource, nameSources, toName } from '../sources.ts'
import { checkEmpty, type Entry, writeFolder } from '../write-folder.ts'
import { describeCopied, describeIgnored, listAppFiles } from './app-files.ts'
import { compareConfigs, describeConfigs } from './configs.ts'
import { type DryRunRequest, explainFailure, runDry } from './dry-run.ts'
import { APP_DIR, describeImage, linkData, type LinkedData, readCode, WEIGHTS_FILE } from './files.ts'
import { type FlowerProposal, getEvaluatorProfile, propose } from './propose.ts'
import { findStrategy } from './strategy.ts'

const EVALUATOR_NODES = { matchLabels: { 'tributary.dev/evaluator': 'true' } }

/** Returns the lines to print. */
export async function initFlower(folder: string, flags: FlowerFlags): Promise<string[]> {
  checkEmpty(folder)
  const { flower, data = [], test, metric = [] } = flags
  const name = toName(basename(resolve(folder)), 'campaign')
  const tests = test === undefined ? [] : [test]
  const app = listAppFiles(flower, [folder, ...data, ...tests])
  const code = readCode(flower, app.copied)
  const nodes = nameSources(await Promise.all(data.map(findSource)))
  const training = linkData(name, new Map([...nodes].map(([node, source]) => [join('data', node), source])))
  const testSources = await Promise.all(tests.map(async (path) => ['test', await findSource(path)] as const))
  const testing = linkData(getEvaluatorProfile(name), new Map(testSources))
  if (!flags.allowTrainer)
    throw new Error(
      `--flower would run the code in ${flower}, with your permissions and environment. It gets a temporary copy and a temporary home directory, but can still overwrite files at absolute paths, such as a saved model. If you trust it, pass --allow-trainer`,
    )
  const { report, files, found, warnings } = await study({
    app,
    code,
    flags,
    nodes: nodes.size,
    metrics: metric,
  })
  const isCentral = report.centralMetrics.length > 0
  if (test !== undefined && !isCentral)
    throw new Error(`--test ${test}: the ServerApp has no evaluate_fn that returns metrics; remove --test`)
  const proposal = propose(name, report, found, nodes.size)
  if (proposal.metrics.length === 0)
    throw new Error("The ClientApp's source shows no metrics. What does it name them? Pass --metric NAME...")
  const entries = [
    ...describeManifests(name, proposal, training, isCentral ? testing : undefined),
    ...describeImage(report.python, report.requirements, proposal.command),
    ...[code, files, training.entries, testing.entries].flat(),
  ]
  const { findings } = await writeFolder(folder, entries, () => {
    writeEditorSchema(folder)
    // The time does not matter, because the manifests have no schedule.
    return checkFolder(folder, 0, { isQuick: true })
  })
  const blockers = nodes.size === 0 ? [] : findings.filter(blocksRun)
  return [
    `${folder}: ${report.configs.length} rounds of ${proposal.strategy}, which reproduces the ServerApp's merge`,
    ...(nodes.size === 0 ? [] : [`  nodes    ${formatList([...nodes.keys()], 8)}`]),
    `  config   ${describeConfigs(report)}`,
    `  metrics  ${formatList(proposal.metrics, 8)}`,
    ...[...proposal.notes, ...describeFixed(metric), ...describeIgnored(app)].map((text) => `note: ${text}`),
    ...[...describeCopied(app), ...warnings, ...proposal.warnings].map((text) => `warning: ${text}`),
    ...blockers.map(({ message }) => `warning: cannot train yet: ${message}`),
    ...listSteps(folder, flags, isCentral),
  ].map(sanitize)
}

/** Runs the app twice, with opposite metrics. */
async function study(request: DryRunRequest) {
  const { report, files, metrics } = await runDry(request)
  // The first run alone refuses most apps that must be refused.
  await findStrategy([report])
  if (report.centralFailure !== null && request.flags.metric === undefined)
    throw new Error(
      explainFailure(
        request,
        `The ServerApp's central evaluation failed (${report.centralFailure}), so what does it name its metrics? Pass --metric NAME..., or let it load the path in TRIBUTARY_DATA and pass --test`,
      ),
    )
  const { report: contrary } = await runDry({ ...request, metrics, isContrary: true })
  const repeat = async () => (await runDry({ ...request, metrics })).report
  const warnings = await compareConfigs(report, contrary, repeat)
  return { report, files, warnings, found: await findStrategy([report, contrary]) }
}

const describeFixed = (metrics: readonly string[]): string[] =>
  metrics
    .filter((metric) => metric.includes('='))
    .map((metric) => `the campaign merges as if every node sent ${metric}, whatever it sends`)

function describeManifests(
  name: string,
  { campaign }: FlowerProposal,
  training: LinkedData,
  testing: LinkedData | undefined,
): Entry[] {
  const renderProfile = (profile: string, nodeSelector: object, { location }: LinkedData, local: string) =>
    render('DeviceProfile', profile, {
      fields: { nodeSelector, datasets: [{ name, ...location, allowTrainers: true }] },
      comments: {
        'datasets.0.hostPath': `On a cluster, each node has its data here. A local run reads ${local} instead.`,
        'datasets.0.allowTrainers': 'An allowed trainer is trusted with this data.',
      },
    })
  const source = { storageUri: `configmap://${name}-model/${WEIGHTS_FILE}` }
  const manifests = Object.entries({
    'device-profile': renderProfile(name, EDGE_NODES, training, 'data/NODE/'),
    ...(testing && {
      'evaluator-profile': renderProfile(getEvaluatorProfile(name), EVALUATOR_NODES, testing, 'test/'),
    }),
    'edge-model': render('EdgeModel', name, {
      fields: { source, serving: { nodeSelector: EDGE_NODES } },
      comments: { source: 'A ConfigMap holds 1 MiB. On a cluster, larger weights need another source.' },
    }),
    'federated-round': render('FederatedRound', name, campaign),
  }).map(([file, text]) => ({ path: join(MANIFESTS_DIR, `${file}.yaml`), content: SCHEMA_COMMENT + text }))
  const paths = manifests.map(({ path }) => path)
  return [
    ...manifests,
    { path: 'kustomization.yaml', content: renderKustomization(name, paths, WEIGHTS_FILE) },
  ]
}

/** The last line is the command to run, so that it can be pasted. */
function listSteps(folder: string, { data, test }: FlowerFlags, isCentral: boolean): string[] {
  const loaders = isCentral ? "the ClientApp and the ServerApp's evaluation" : 'the ClientApp'
  return [
    'Left to do:',
    `  In ${join(folder, APP_DIR)}, let ${loaders} load the path in the variable TRIBUTARY_DATA, if you have not yet.`,
    ...(data ? [] : [`  Put each node's files into ${join(folder, 'data/NODE/')}.`]),
    ...(isCentral && !test ? [`  Put the test set's files into ${join(folder, 'test/')}.`] : []),
    `  ${formatCommand(['tributary', 'run', folder, '--allow-trainer', '--out', join(folder, 'trained')])}`,
  ]
}
