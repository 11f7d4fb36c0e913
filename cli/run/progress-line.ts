// Shows the progress of all campaigns in one line of a terminal.
import { appendCoverage } from '#crds/common/coverage.ts'
import type { FederatedRoundStatus } from '#crds/federated-round/federated-round.ts'
import { describeScores } from '#insights/evaluators.ts'
import { sanitize } from '#insights/sanitize.ts'
import { listProblems, type Round } from '../output/progress.ts'
import type { Screen } from './screen.ts'

const STARTING = ['PodPending', 'NotConnected']

/** A starting pod is a problem only if it has not started by the end. */
export function omitStartingPods(status: FederatedRoundStatus = {}): FederatedRoundStatus {
  if (status.phase === 'Completed') return status
  return { ...status, participants: status.participants?.filter(({ reason }) => !STARTING.includes(reason)) }
}

export class ProgressLine {
  readonly #screen: Screen
  readonly #texts = new Map<string, string>()
  readonly #waits = new Map<string, string | undefined>()

  constructor(screen: Screen) {
    this.#screen = screen
  }

  show({ metadata: { name }, status = {} }: Round): void {
    const { phase = 'Pending', roundProgress, updatesProgress, metric, metricName, metricCoverage } = status
    const problems = listProblems(status)
    const parts = [
      `${name}: ${phase}`,
      roundProgress && `round ${roundProgress}`,
      updatesProgress && `${updatesProgress} updates`,
      metric && appendCoverage(`${metricName ?? 'metric'} ${metric}`, metricCoverage),
      ...describeScores(status),
      ...problems,
    ]
    this.#texts.set(name, parts.filter(Boolean).join(', '))
    // The line is cut off, so completed campaigns make room for the others.
    if (phase === 'Completed') this.#texts.delete(name)
    // The line has no room for the remedy of a wait.
    const [wait] = phase === 'Waiting' ? listProblems({ ...status, participants: [] }) : []
    if (wait !== undefined && wait !== this.#waits.get(name)) this.#screen.print(sanitize(`${name}: ${wait}`))
    this.#waits.set(name, wait)
    for (const problem of listProblems(omitStartingPods(status)).filter((text) => text !== wait))
      this.#screen.warnings.add(`warning: during ${name}: ${problem}`)
    this.#screen.showProgress([...this.#texts.values()].join(' | ') || 'waiting for the agents')
  }
}
