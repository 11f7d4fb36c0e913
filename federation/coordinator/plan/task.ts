// The plan of a campaign that does not train. Such a plan is completed with neutral training settings, so that the
// code for rounds, quorum and attempts needs no special cases.
import { z } from 'zod'
import { StatisticsRequest } from '#federation/statistics/request.ts'
import { HoldoutSplit } from '../../wire/generated/tributary.ts'
import { configuration, evaluationSettings } from './fields.ts'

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

/** The compiler validates `training`, which may lack any field. */
export const TaskTraining = z
  .object({
    training: z
      .string()
      .transform((text) => text || '{}')
      .pipe(configuration(z.looseObject({}))),
    local: z.object({ evaluation: evaluationSettings }).optional(),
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

/** Returns the request as JSON if the plan is for a Statistics task. */
export function getStatisticsRequest({ task }: { readonly task?: Task | undefined }): string | undefined {
  return task?.kind.$case === 'statistics' ? task.kind.value.request : undefined
}

/** The version that an Evaluation task names; 0 if the plan names none. */
export function getEvaluatedVersion({ task }: { readonly task?: Task | undefined }): number {
  return task?.kind.$case === 'evaluation' ? task.kind.value.version : 0
}

export function parseStatisticsRequest(json: string): StatisticsRequest {
  return StatisticsRequest.parse(JSON.parse(json))
}
