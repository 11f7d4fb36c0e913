// EdgeModels with an invalid spec.rollout.
import { minimalModel, type Manifest, type InvalidManifest } from './manifests.ts'

const rollout = (fields: Record<string, unknown>): Manifest => minimalModel({ rollout: fields })

const night = { schedule: '0 2 * * *', durationSeconds: 3600 }

export const rollouts: InvalidManifest[] = [
  {
    name: 'a step with 0 nodes',
    manifest: rollout({ steps: [{ nodes: 0 }] }),
    says: ['spec.rollout.steps[0].nodes', 'Invalid value: 0', 'greater than or equal to 1'],
  },
  {
    name: 'a step with more than 100% of the nodes',
    manifest: rollout({ steps: [{ nodes: '101%' }] }),
    says: ['spec.rollout.steps[0].nodes', '"101%"', 'should match'],
  },
  {
    name: 'a step without nodes',
    manifest: rollout({ steps: [{ minReadySeconds: 5 }] }),
    says: ['spec.rollout.steps[0].nodes', 'Required value'],
  },
  {
    name: 'a pinned version of 0',
    manifest: rollout({ version: 0 }),
    says: ['spec.rollout.version', 'Invalid value: 0', 'greater than or equal to 1'],
  },
  ...[
    { field: 'version', fields: { version: 5, abort: { version: 5 } }, other: 'abort' },
    { field: 'version', fields: { version: 5, reject: { versions: [4, 5] } }, other: 'reject' },
    { field: 'retry.version', fields: { retry: { version: 5 }, abort: { version: 5 } }, other: 'abort' },
    { field: 'retry.version', fields: { retry: { version: 5 }, reject: { versions: [5] } }, other: 'reject' },
  ].map(({ field, fields, other }) => ({
    name: `${field} and ${other} of the same version`,
    manifest: rollout(fields),
    says: [`spec.rollout.${field}`, `${other} names the same version`],
  })),
  {
    name: 'promote without a version',
    manifest: rollout({ promote: { step: 1 } }),
    says: ['spec.rollout.promote.version', 'Required value'],
  },
  {
    name: 'an unknown gate metric',
    manifest: rollout({ gates: [{ metric: 'errors', atMost: 0.1 }] }),
    says: ['spec.rollout.gates[0].metric', '"errors"', 'supported values: "errorRate", "latencyP95Seconds"'],
  },
  {
    name: 'a gate without a limit',
    manifest: rollout({ gates: [{ metric: 'errorRate' }] }),
    says: ['spec.rollout.gates[0].metric', '"errorRate"', 'requires atMost or worseByAtMost'],
  },
  {
    name: 'a gate with two limits',
    manifest: rollout({ gates: [{ metric: 'accuracy', atLeast: 0.9, worseByAtMost: 0.02 }] }),
    says: ['spec.rollout.gates[0].metric', '"accuracy"', 'requires atLeast or worseByAtMost, and no other'],
  },
  {
    name: 'a latency gate with atLeast',
    manifest: rollout({ gates: [{ metric: 'latencyP95Seconds', atLeast: 0.5 }] }),
    says: ['spec.rollout.gates[0].metric', '"latencyP95Seconds"', 'requires atMost, and no other limit'],
  },
  {
    name: 'an agreement gate with worseByAtMost',
    manifest: rollout({ gates: [{ metric: 'agreement', worseByAtMost: 0.5 }] }),
    says: ['spec.rollout.gates[0].metric', '"agreement"', 'requires atLeast, and no other limit'],
  },
  {
    name: 'an error rate given in percent',
    manifest: rollout({ gates: [{ metric: 'errorRate', atMost: 5 }] }),
    says: ['spec.rollout.gates[0].atMost', 'a share below 1, such as 0.01 for 1 %'],
  },
  {
    name: 'two gates on the same metric',
    manifest: rollout({ gates: [0.1, 0.2].map((atMost) => ({ metric: 'errorRate', atMost })) }),
    says: ['spec.rollout.gates[1]', 'Duplicate value: {"metric":"errorRate"}'],
  },
  ...['0 2 * *', '0 25 * * *', '@reboot', '0 2 * * MO'].map((schedule) => ({
    name: `a window with the schedule ${schedule}`,
    manifest: rollout({ windows: [{ ...night, schedule }] }),
    says: ['spec.rollout.windows[0].schedule', `"${schedule}"`, 'must be a schedule of five fields: minute,'],
  })),
  {
    name: 'a window shorter than a minute',
    manifest: rollout({ windows: [{ ...night, durationSeconds: 59 }] }),
    says: ['spec.rollout.windows[0].durationSeconds', '59', 'greater than or equal to 60'],
  },
  {
    name: 'a UTC offset as window time zone',
    manifest: rollout({ windows: [{ ...night, timeZone: '+01:00' }] }),
    says: ['spec.rollout.windows[0].timeZone', '"+01:00"', 'such as Europe/Berlin'],
  },
]
