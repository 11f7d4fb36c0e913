// Turns a dry run into a FederatedRound. Whatever the campaign does differently from Flower is in a note or a warning.
import { memberName } from '#crds/common/unions.ts'
import { readStrategyConfiguration } from '#federation/aggregation/configuration.ts'
import { validateUpdateCount } from '#federation/aggregation/preconditions.ts'
import { MAX_DECLARED_METRICS, MAX_METRIC_NAME_LENGTH, METRIC_NAME } from '#federation/trainer/settings.ts'
import { formatList } from '#util/text/shorten.ts'
import type { Commented } from '../commented.ts'
import type { DryRunReport } from './dry-run.ts'
import { APP_DIR, RECORDING_FILE } from './files.ts'
import type { FoundStrategy } from './strategy.ts'

export interface FlowerProposal {
  readonly campaign: Commented<object>
  readonly command: string[]
  readonly strategy: string
  readonly metrics: readonly string[]
  readonly notes: readonly string[]
  readonly warnings: readonly string[]
}

const DEFAULT_FLAGS = new Set(['--arrays-key=arrays', '--config-key=config', '--weight-key=num-examples'])
/** The default of Flower's Message API. The older API waits without a limit. */
const DEFAULT_DEADLINE_SECONDS = 3600
const MAX_DEADLINE_SECONDS = 604_800
const COMMON_METRIC =
  /^(?:(?:train|eval|val|valid|validation|test|central|centrali[sz]ed)[_-])?(?:(loss)|acc|accuracy)$/i

export const getEvaluatorProfile = (name: string): string => `${name}-test`

/** `nodes` is 0 if the user has not named their data. */
export function propose(
  name: string,
  report: DryRunReport,
  found: FoundStrategy,
  nodes: number,
): FlowerProposal {
  const { perRound, minUpdates, strategy } = planSampling(report, found, nodes)
  const { type, ...parameters } = strategy
  const flags = Object.entries(report.flags).flatMap(([flag, value]) => (value ? `--${flag}=${value}` : []))
  const command = [
    'python',
    '-m',
    'tributary_fl.flower',
    report.clientApp,
    `--app-dir=${APP_DIR}`,
    `--recording=${RECORDING_FILE}`,
    ...flags.filter((flag) => !DEFAULT_FLAGS.has(flag)),
  ]
  const names = [...new Set([...report.centralMetrics, ...report.nodeMetrics])].toSorted(
    (a, b) => rank(a) - rank(b),
  )
  const metrics = names.slice(0, MAX_DECLARED_METRICS)
  const hidden = listHidden(report)
  const container = {
    image: `registry.example/${name}-trainer:1`,
    command,
    metrics: metrics.map((each) => declareMetric(each, !hidden.has(each))),
    ...(type !== 'FedAvg' && { runningState: [] }),
  }
  const deadline = Math.ceil(report.timeout ?? DEFAULT_DEADLINE_SECONDS)
  const fields = {
    modelRef: { name },
    dataset: name,
    rounds: report.configs.length,
    participants: { profiles: [name], ...(perRound !== undefined && { perRound }) },
    ...(report.centralMetrics.length > 0 && { evaluators: { profiles: [getEvaluatorProfile(name)] } }),
    completion: { minUpdates, deadlineSeconds: Math.min(deadline, MAX_DEADLINE_SECONDS) },
    aggregation: {
      strategy: { type, ...(Object.keys(parameters).length > 0 && { [memberName(type)]: parameters }) },
      ...(found.hasEqualWeights && { maxSamples: 1 }),
    },
    trainer: { type: 'Container', container },
  }
  const comments = {
    rounds: `${RECORDING_FILE} has the config of this many rounds. For more, run tributary init again.`,
    aggregation: "This reproduced the ServerApp's merge in every round of its dry runs.",
    'trainer.container.image': 'Build it from ../Containerfile. A local run does not use it.',
    'trainer.container.metrics': 'No others leave a node.',
  }
  const warnings = listWarnings(report, found, names.slice(MAX_DECLARED_METRICS))
  const notes = [...describeSampling(report, perRound), ...listNotes(report)]
  return { campaign: { fields, comments }, command, strategy: type, metrics, notes, warnings }
}

/** Of several names for the loss in one result, the first counts. That of training should be `train_loss`. */
const rank = (name: string): number => (COMMON_METRIC.test(name) ? Number(!name.startsWith('train')) : 2)

const PREFERRED = [/^(loss|accuracy)$/, /^(loss|acc|accuracy)$/i, /^test/i, /^central/i, /^(?!train)/i, /^/]

/** The names that would share `loss` or `accuracy` with a better one in the same result. They keep their own. */
function listHidden({ centralMetrics, nodeMetrics }: DryRunReport): ReadonlySet<string> {
  // The nodes' names may come from training or from evaluation, so only those of the latter are sure to meet.
  const evaluating = nodeMetrics.filter(
    (name) => /^(eval|val|test)/i.test(name) && !centralMetrics.includes(name),
  )
  const place = (name: string): number => PREFERRED.findIndex((pattern) => pattern.test(name))
  const groups = [centralMetrics, evaluating].flatMap((names) => {
    const common = names.filter((name) => COMMON_METRIC.test(name))
    return [...Map.groupBy(common, (name) => /loss$/i.test(name)).values()]
  })
  return new Set(groups.flatMap((names) => names.toSorted((a, b) => place(a) - place(b)).slice(1)))
}

function declareMetric(name: string, mayRename: boolean): { name: string; reportAs?: string } {
  const common = mayRename ? COMMON_METRIC.exec(name) : null
  const plain = name.replaceAll(/[^\w./@-]+/g, '_')
  const valid = (METRIC_NAME.test(plain) ? plain : `metric_${plain}`).slice(0, MAX_METRIC_NAME_LENGTH)
  const known = common?.[1] === undefined ? 'accuracy' : 'loss'
  const reportAs = common ? known : valid
  return reportAs === name ? { name } : { name, reportAs }
}

const countAsked = ({ fraction, minAsked }: DryRunReport['sampling'], nodes: number): number =>
  Math.max(Math.floor(nodes * fraction), minAsked)

function planSampling({ sampling }: DryRunReport, found: FoundStrategy, nodes: number) {
  const { fraction, minAsked, minAvailable } = sampling
  let minUpdates = Math.max(1, minAsked, fraction < 1 ? 0 : minAvailable)
  const asked = Math.max(countAsked(sampling, Math.max(nodes, minAvailable)), minUpdates)
  const strategy = readStrategyConfiguration(found.configure(asked))
  // The dry runs have merged this many updates, so the search ends before it.
  while (minUpdates < sampling.nodes && validateUpdateCount(strategy, minUpdates) !== undefined) minUpdates++
  const perRound = fraction < 1 && nodes > 0 ? Math.max(asked, minUpdates) : undefined
  return { perRound, minUpdates, strategy }
}

function describeSampling({ sampling, settings }: DryRunReport, perRound: number | undefined) {
  const { fraction, minAsked, minAvailable } = sampling
  const share = `the ServerApp trains a share of ${fraction} of the nodes in each round, and at least ${minAsked}`
  const mapped =
    perRound === undefined
      ? 'but the campaign asks all; set participants.perRound'
      : `which is participants.perRound: ${perRound}`
  const evaluating = settings['fraction_evaluate'] ?? 1
  return [
    ...(fraction < 1 ? [`${share}, ${mapped}`] : []),
    ...(fraction < 1 && minAvailable > minAsked
      ? [`the ServerApp waits for ${minAvailable} nodes, but a round starts with completion.minUpdates`]
      : []),
    ...(evaluating > 0 && Math.min(evaluating, fraction) < 1
      ? [
          "the ServerApp draws the nodes that evaluate separately, whereas the campaign asks the round's participants",
        ]
      : []),
  ]
}

function listNotes({ evaluatedRounds, centralMetrics, integerTensors }: DryRunReport): string[] {
  const isCentral = centralMetrics.length > 0
  const best = `publish: BestRound${isCentral ? ' and evaluators.chooseRound: true' : ''}`
  return [
    ...(evaluatedRounds === 0
      ? ['the ServerApp never asks the nodes to evaluate, so they report only the metrics of training']
      : []),
    ...(isCentral
      ? [
          'the dry runs gave evaluate_fn only the initial weights, so a schedule or a stop that this function decides by a threshold is not recorded',
          "the evaluator's test set counts as one sample, unless evaluate_fn returns num-examples",
        ]
      : ['no strategy has an evaluate_fn that returns metrics, so there is no evaluator']),
    ...(integerTensors.length > 0
      ? [
          `integer tensors keep their initial values, whereas Flower merges them: ${formatList(integerTensors, 3)}`,
        ]
      : []),
    `whatever else the ServerApp does after a round, such as checkpoints, summaries of metrics or tests of single updates, ran in the dry runs with made-up weights. The campaign skips it${isCentral ? ', unless it is in evaluate_fn' : ''}. It averages metrics by samples, and publishes the last round; for the best one, set ${best}`,
  ]
}

function listWarnings(report: DryRunReport, { difference }: FoundStrategy, omitted: string[]): string[] {
  const { sampling, merges, nodeMetrics, centralFailure } = report
  const odd = merges.findIndex(({ updates }) => updates.length !== countAsked(sampling, sampling.nodes))
  const asked = `${merges[odd]?.updates.length} of ${sampling.nodes} in round ${odd + 1}`
  return [
    ...(centralFailure === null ? [] : [`the central evaluation failed in the dry run (${centralFailure})`]),
    ...(difference === undefined ? [] : [difference]),
    ...(odd < 0
      ? []
      : [`the ServerApp chooses nodes in its own way (${asked}), which the campaign does not`]),
    ...(nodeMetrics.length > 0
      ? []
      : ["the ClientApp's source shows no names of metrics; add them to trainer.container.metrics"]),
    ...(omitted.length > 0
      ? [
          `a campaign has at most ${MAX_DECLARED_METRICS} metrics, so these stay on the nodes: ${formatList(omitted, 100)}`,
        ]
      : []),
  ]
}
