import { expect, it } from 'vitest'
import { minimalProfile } from '#crds/testing/manifests.ts'
import { validate } from '#crds/validation/validate.ts'
import { set } from '../decisions.ts'
import { type Task, toDraft } from '../proposal.ts'
import { proposeActuator } from './actuator.ts'

const SOURCES = [
  { mqtt: { address: 'mqtt://broker', topic: '{node}/{device}' } },
  { opcua: { address: 'opc.tcp://plc:4840' }, stepSeconds: 1 },
]
const TASKS = [
  { task: 'classification', classes: ['fine', 'worn'], holdSeconds: 60 },
  { task: 'anomalies', holdSeconds: 60 },
  { task: 'regression', holdSeconds: undefined },
] satisfies { task: Task; classes?: string[]; holdSeconds: number | undefined }[]

it.each(SOURCES.flatMap((source) => TASKS.map((each) => ({ ...each, source }))))(
  'writes a valid example for $task that holds a state for $holdSeconds seconds',
  ({ task, classes, holdSeconds, source }) => {
    const sensor = { name: 'pumps', ...source, properties: [{ name: 'heat', field: 'ns=2;s=Heat' }] }
    const draft = toDraft({ task, rows: new Map(), decisions: [set('model.outputs', [{ classes }])] })
    const { choice: fields } = proposeActuator(draft, {
      name: 'pumps',
      sensor,
      rowSeconds: 1,
      byFrequency: undefined,
    })
    const spec = { sensors: [sensor], datasets: [{ name: 'pumps', sensor: 'pumps' }], ...(fields as object) }
    expect(validate({ ...minimalProfile(spec) }).errors).toEqual([])
    expect((fields as { actuators: { holdSeconds?: number }[] }).actuators[0]?.holdSeconds).toBe(holdSeconds)
  },
)
