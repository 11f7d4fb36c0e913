// Prints what happens to the models of a serving run after its campaigns: drift, retrainings and new versions.
import { findCondition } from '#crds/common/find-condition.ts'
import { COPY_OF_LABEL, REASON_ANNOTATION } from '#crds/common/names.ts'
import { sanitize } from '#insights/sanitize.ts'
import type { Caches } from '#operator/runtime/caches.ts'
import type { EdgeModelResource, FederatedRoundResource } from '#operator/runtime/custom-resources.ts'
import { describeResult } from './evaluators.ts'

type Watched = Pick<Caches, 'models' | 'campaigns'>

export function showRetrainings({ models, campaigns }: Watched, print: (line: string) => void): Disposable {
  const listLines = (): string[] => [
    ...models.list().flatMap(describeDrift),
    ...campaigns.list().flatMap(describeCopy),
    ...models.list().flatMap(describeServed),
  ]
  // The run has already reported the first version.
  let shown = new Set(models.list().flatMap(describeServed))
  const update = (): void => {
    const lines = listLines()
    for (const line of lines) if (!shown.has(line)) print(sanitize(line))
    shown = new Set(lines)
  }
  const subscriptions = [models.subscribe(update), campaigns.subscribe(update)]
  return { [Symbol.dispose]: () => subscriptions.forEach((unsubscribe) => unsubscribe()) }
}

function describeDrift(model: EdgeModelResource): string[] {
  const { status, message } = findCondition(model, 'Drifted') ?? {}
  return status === 'True' || status === 'False' ? [`${model.metadata.name}: ${message}`] : []
}

function describeCopy(round: FederatedRoundResource): string[] {
  const { metadata, status } = round
  if (metadata.labels?.[COPY_OF_LABEL] === undefined) return []
  const started = `${metadata.name} started: ${metadata.annotations?.[REASON_ANNOTATION] ?? ''}`
  if (status?.phase === 'Failed')
    return [started, `${metadata.name} failed: ${findCondition(round, 'Failed')?.message ?? ''}`]
  if (status?.phase !== 'Completed') return [started]
  return [
    started,
    `${metadata.name} completed: ${findCondition(round, 'Complete')?.message ?? ''}${describeGain(round)}`,
    ...describeResult(round),
  ]
}

function describeGain({ status }: FederatedRoundResource): string {
  const [before, after] = [status?.initial, status?.evaluation].map((each) =>
    each?.metrics['loss']?.toPrecision(3),
  )
  return before && after ? `; the held-out loss was ${before} at its start and ${after} at its end` : ''
}

function describeServed(model: EdgeModelResource): string[] {
  const { metadata, spec, status } = model
  const { status: isServed, message } = findCondition(model, 'RolledOut') ?? {}
  return spec.retraining && status?.latestVersion && isServed === 'True'
    ? [`${metadata.name}: ${message}`]
    : []
}
