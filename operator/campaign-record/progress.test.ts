import { expect, it } from 'vitest'
import { buildRecord } from '#crds/campaign-record/build.ts'
import type { CampaignRecordSpec } from '#crds/campaign-record/campaign-record.ts'
import { loggedRound, range, recordedCampaign } from '#crds/testing/records.ts'
import { CampaignState } from '#federation/wire/generated/tributary.ts'
import { readProgress } from './progress.ts'

/** A hub whose state shows round `last`, while its log already has one more. */
function hubAt(last: number, best: number, bestBy = 'loss', bestByScores = false) {
  const requests: number[] = []
  const state = {
    history: [{ round: last }],
    best: { ...loggedRound(best), details: { confusion: [1, 2, 3, 4] } },
    bestBy,
    bestByScores,
  }
  return {
    requests,
    getCampaign: () => Promise.resolve(CampaignState.fromPartial(state)),
    readRounds: (_uid: string, after: number) => {
      requests.push(after)
      return Promise.resolve(
        range(after + 1, Math.min(last + 1, after + 200)).map((round) => loggedRound(round)),
      )
    },
  }
}

async function record(
  hub: ReturnType<typeof hubAt>,
  previous?: CampaignRecordSpec,
): Promise<CampaignRecordSpec> {
  const progress = await readProgress(hub, {
    uid: 'uid-1',
    namespace: 'plant',
    nowMs: 0,
    classNames: ['cat', 'dog'],
    previous,
  })
  return buildRecord(recordedCampaign(), progress, previous)
}

const listNumbers = ({ rounds }: CampaignRecordSpec): number[] => rounds.map(({ round }) => round)

it('holds only the rounds that a record can keep while it reads a long log', async () => {
  const progress = await readProgress(hubAt(20_001, 777), { uid: 'uid-1', namespace: 'plant', nowMs: 0 })
  expect(progress.rounds).toHaveLength(315)
  const built = buildRecord(recordedCampaign(), progress)
  expect(built.roundCounts).toEqual({ finished: 20_001, kept: 315, thinned: 19_686, missing: 0, stride: 64 })
  expect(listNumbers(built).filter((round) => round % 64 !== 0)).toEqual([1, 777, 20_001])
})

it('reads only new rounds, and names the classes of the best one', async () => {
  const hub = hubAt(30, 25)
  const updated = await record(hub, await record(hubAt(20, 3)))
  expect(hub.requests).toEqual([20])
  expect(listNumbers(updated)).toEqual(range(1, 30))
  expect(updated.best).toMatchObject({
    round: 25,
    confusion: [{ label: 'cat' }, { label: 'dog', predicted: [3, 4] }],
  })
})

it('fetches a thinned round again if it becomes the best by another metric', async () => {
  const before = await record(hubAt(1000, 1000))
  expect(listNumbers(before)).not.toContain(995)
  const after = await record(hubAt(1001, 995, 'accuracy'), before)
  expect(listNumbers(after)).toContain(995)
  expect(after).toMatchObject({ best: { round: 995, metricName: 'accuracy' }, roundCounts: { missing: 0 } })
})

it('ignores a hub that was restored to an earlier round', async () => {
  const before = await record(hubAt(20, 20))
  expect(await record(hubAt(5, 4), before)).toEqual(before)
})

it("says that the evaluators' scores chose the best round", async () => {
  const { best } = await readProgress(hubAt(3, 2, 'loss', true), {
    uid: 'uid-1',
    namespace: 'plant',
    nowMs: 0,
  })
  expect(best).toMatchObject({ chosenBy: 'Evaluators', evaluation: { round: 2 } })
})
