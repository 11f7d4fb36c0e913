import { expect, it } from 'vitest'
import { COPY_OF_LABEL, REASON_ANNOTATION } from '#crds/common/names.ts'
import { showRetrainings } from './retrainings.ts'

it('prints the drift, the campaign and the new version, each once', () => {
  const listeners = new Set<() => void>()
  const toCache = (objects: object[]) => ({
    list: () => objects,
    subscribe: (listener: () => void) => (listeners.add(listener), () => listeners.delete(listener)),
  })
  const holds = (type: string, message: string) => ({ type, status: 'True', message })
  const status = { latestVersion: 'v2', conditions: [holds('RolledOut', 'all serve v2')] }
  const campaigns: object[] = [{ metadata: { name: 'original' } }]
  const models = [{ metadata: { name: 'wear' }, spec: { retraining: {} }, status }]
  const lines: string[] = []
  using _shown = showRetrainings(
    { models: toCache(models), campaigns: toCache(campaigns) } as never,
    (line) => lines.push(line),
  )
  const copy = {
    metadata: {
      name: 'copy',
      labels: { [COPY_OF_LABEL]: 'original' },
      annotations: { [REASON_ANNOTATION]: 'drift' },
    },
  }
  const ended = {
    phase: 'Completed',
    conditions: [holds('Complete', 'published v3')],
    initial: { metrics: { loss: 2 } },
    evaluation: { metrics: { loss: 1 } },
    evaluators: {
      round: 3,
      nodes: 1,
      expected: 1,
      samples: 9,
      metricName: 'loss',
      metrics: { loss: 4 },
      base: { loss: 5 },
    },
  }
  for (const change of [
    () => status.conditions.push(holds('Drifted', 'predictions have drifted')),
    () => campaigns.push(copy),
    () => Object.assign(copy, { status: ended }),
    () => (status.conditions = [holds('RolledOut', 'all serve v3')]),
  ]) {
    change()
    for (const listener of [...listeners, ...listeners]) listener()
  }
  expect(lines).toEqual([
    'wear: predictions have drifted',
    'copy started: drift',
    'copy completed: published v3; the held-out loss was 2.00 at its start and 1.00 at its end',
    'copy: round 3 has loss 4 on 9 samples of 1 evaluator; the base version has 5',
    'wear: all serve v3',
  ])
})
