// Answers the assignments that need only the node's data, and no model. Pods and simulated devices share this code.
import type { ParticipantMessage } from '#federation/wire/generated/tributary.ts'
import { requireField } from '#federation/wire/training-failures.ts'
import type { DataJob, Trainer } from '../jobs.ts'
import type { DataQuery } from './assignments.ts'
import { getDataSettings } from './job-settings.ts'

export interface QueryContext extends Pick<DataJob, 'device' | 'retrains'> {
  readonly trainer: Pick<Trainer, 'survey' | 'computeStatistics'>
}

export async function answerQuery(
  { trainer, device, retrains }: QueryContext,
  { kind, value }: DataQuery,
  signal: AbortSignal,
): Promise<ParticipantMessage> {
  const { round } = value
  const ofDevice = device !== undefined && { device }
  switch (kind) {
    case 'statistics': {
      const job = { kind, type: 'Statistics', ...ofDevice, request: value.request } as const
      const answer = await trainer.computeStatistics(job, signal)
      return { kind: { $case: 'evaluation', value: { round, parametersDigest: '', ...answer } } }
    }
    case 'survey': {
      const { minimumSamples, columns, labels } = value
      const settings = getDataSettings(requireField(value.training, 'training'))
      const job = { kind, ...ofDevice, minimumSamples, columns, labels, retrains, ...settings }
      return { kind: { $case: 'summary', value: { round, ...(await trainer.survey(job, signal)) } } }
    }
  }
}
