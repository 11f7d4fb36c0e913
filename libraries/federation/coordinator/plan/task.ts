// The plan of a campaign that does not train. Such a plan is completed with neutral training settings, so that the
// code for rounds, quorum and attempts needs no special cases.
import * as z from 'zod'
import { StatisticsRequest } from '#federation/statistics/request.ts'
import { HoldoutSplit, type LocalTraining } from '../../wire/generated/tributary.ts'
import { configuration, evaluationSettings, positiveInt } from './fields.ts'
import { byEngine, emptyTraining, trainerSettings } from './trainer.ts'

const MAX_REQUEST_LENGTH = 1024 * 1024

export const Task = z.object({
  kind: z.discriminatedUnion('$case', [
    z.object({ $case: z.literal('evaluation'), value: z.object({ version: z.int().min(0) }) }),
    z.object({
      $case: z.literal('statistics'),
      value: z.object({ request: configuration(StatisticsRequest, MAX_REQUEST_LENGTH) }),
    }),
  ]),
})
export type Task = z.infer<typeof Task>

interface TaskSettings {
  readonly training: string
  readonly local?:
    | Partial<Pick<LocalTraining, 'epochs' | 'learningRate' | 'seed' | 'evaluation' | 'trainer'>>
    | undefined
}

const jsonOrEmpty = z.string().transform((text) => text || '{}')

/** The compiler validates `training`, which may lack any field. */
const BuiltinTask = z.object({
  training: jsonOrEmpty.pipe(configuration(z.looseObject({}))),
  local: z.object({ evaluation: evaluationSettings }).optional(),
})

/** A container trainer receives the plan's own values with each task, so they are not replaced by neutral ones. */
const ContainerTask = z.object({
  training: jsonOrEmpty.pipe(emptyTraining),
  local: z.object({
    epochs: positiveInt,
    learningRate: z.number().gt(0),
    seed: z.int().min(0),
    evaluation: evaluationSettings,
    trainer: trainerSettings,
  }),
})

export const TaskTraining = byEngine<'Evaluation', TaskSettings>('Evaluation', {
  Builtin: BuiltinTask,
  Container: ContainerTask,
})
  .default({ training: '{}' })
  .transform(({ training, local }) => ({
    training,
    local: {
      epochs: 1,
      learningRate: 1,
      seed: 0,
      holdoutFraction: 1,
      holdoutSplit: HoldoutSplit.TAIL,
      ...local,
    },
    schedule: '{"type":"Constant"}',
    strategy: '{"type":"FedAvg"}',
    transfer: '{}',
  }))

/** The request of a Statistics task, as JSON; empty for other campaigns. */
export function getStatisticsRequest({ task }: { readonly task?: Task | undefined }): string {
  return task?.kind.$case === 'statistics' ? task.kind.value.request : ''
}

/** The version that an Evaluation task names; 0 if the plan names none. */
export function getEvaluatedVersion({ task }: { readonly task?: Task | undefined }): number {
  return task?.kind.$case === 'evaluation' ? task.kind.value.version : 0
}

export function parseStatisticsRequest(json: string): StatisticsRequest {
  return StatisticsRequest.parse(JSON.parse(json))
}
