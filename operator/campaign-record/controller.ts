// Connects the work on CampaignRecords to the caches. The records have an informer of their own, which nothing waits
// for, so that an operator on a cluster without the CRD still becomes ready and trains.
import type { ReconcileResult } from '../kube/controller.ts'
import { startInformer, type InformerOptions } from '../kube/informer.ts'
import type { WorkQueue } from '../kube/queue.ts'
import type { Key, ObjectRef } from '../kube/types.ts'
import { Recorder, type RecorderContext } from './recorder.ts'
import { recordSummaries, summarizeRecord, type RecordSummary } from './summary.ts'
import { maintainRecord, pruneRecords } from './upkeep.ts'
import { getRecordRef, RecordWriter } from './writer.ts'

export const DEFAULT_RECORD_LIMIT = 50

/** A page of full records has at most 6.4 MB. */
const PAGE_SIZE = 50
const REQUEST_TIMEOUT_MS = 15_000

type Options = Omit<RecorderContext, 'records' | 'writer'> &
  Pick<InformerOptions<never>, 'random' | 'metrics'> & {
    /** Ended records to keep per EdgeModel, and per namespace for campaigns without one. */
    readonly limit: number
  }

type Work = 'campaign' | 'record' | 'prune'

/** Kubernetes names cannot contain a slash. */
const toWorkKey = (work: Work, { namespace, name }: ObjectRef): Key => [work, namespace, name].join('/')

export interface RecordKeeper {
  readonly recorder: Recorder
  readonly reconcile: (key: Key) => Promise<ReconcileResult>
  /** Fills the queue now and after each change. */
  readonly feed: (queue: WorkQueue) => void
  readonly stop: () => Promise<void>
}

export function startRecordKeeper(options: Options): RecordKeeper {
  const timing = { pageSize: PAGE_SIZE }
  const informer = startInformer({ ...options, type: recordSummaries, transform: summarizeRecord, timing })
  const writing = { ...options, client: options.client.withTimeout(REQUEST_TIMEOUT_MS) }
  const context = { ...writing, records: informer.cache, writer: new RecordWriter(writing) }
  const recorder = new Recorder(context)
  const subscriptions: (() => void)[] = []
  return {
    recorder,
    reconcile: async (key) => {
      const [work, namespace, name = ''] = key.split('/')
      if (work === 'campaign') return recorder.reconcile({ namespace, name })
      if (work === 'record') await maintainRecord(context, { namespace, name })
      else await pruneRecords(context, { namespace, name }, options.limit)
      return {}
    },
    feed: (queue) => subscriptions.push(...subscribe(context, recorder, queue)),
    stop: async () => {
      for (const unsubscribe of subscriptions) unsubscribe()
      await informer.stop()
    },
  }
}

function subscribe(
  { campaigns, records, models }: RecorderContext,
  recorder: Recorder,
  queue: WorkQueue,
): (() => void)[] {
  const wake = (work: Work, ref: ObjectRef): void => queue.add(toWorkKey(work, ref))
  const onRecord = ({ metadata, campaign, model = '', outcome }: RecordSummary): void => {
    const { namespace } = metadata
    wake('record', metadata)
    wake('campaign', { namespace, name: campaign })
    if (outcome !== 'Running') wake('prune', { namespace, name: model })
  }
  for (const { metadata } of campaigns.values()) wake('campaign', metadata)
  for (const record of records.values()) onRecord(record)
  return [
    campaigns.subscribe(({ type, object }) => {
      wake('campaign', object.metadata)
      if (type !== 'deleted') return
      recorder.forget(object.metadata.uid ?? '')
      wake('record', getRecordRef(object))
    }),
    records.subscribe(({ type, object }) => {
      if (type !== 'deleted') onRecord(object)
    }),
    models.subscribe(({ type, object: { metadata } }) => {
      if (type !== 'added') return
      for (const record of records.values())
        if (record.model === metadata.name && record.metadata.namespace === metadata.namespace)
          onRecord(record)
    }),
  ]
}
