import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished, vi } from 'vitest'
import { blobFile } from '#federation/wire/blob-files.ts'
import { computeDigest } from '#util/digest.ts'
import { toPolicy } from '../policy.ts'
import { getSitePaths, prepareState } from '../state.ts'
import { anAssignment } from '../testing/assignments.ts'
import { SiteAccount } from './account.ts'
import { CampaignJudge, type JudgeContext } from './campaign.ts'
import { getDecisionId, writeDecision } from './decisions.ts'

const [DIGEST = '', FORMER = '', OTHER = ''] = ['a', 'b', 'c'].map((text) => computeDigest(Buffer.from(text)))

it.each([
  { pinned: DIGEST, state: 'Accepted' },
  { pinned: FORMER, state: 'Accepted' },
  { pinned: OTHER, state: 'AwaitingApproval' },
  { decided: FORMER, isApproved: true, state: 'Accepted' },
  { decided: FORMER, pinned: DIGEST, state: 'Refused' },
  { decided: OTHER, isApproved: true, state: 'AwaitingApproval' },
])(
  "honors the owner's choice for a model's digest and its former one: %j",
  async ({ pinned, decided, isApproved = false, state }) => {
    const root = await mkdtemp(join(tmpdir(), 'judge-'))
    onTestFinished(() => rm(root, { recursive: true }))
    const paths = getSitePaths(root, {})
    await prepareState(paths)
    const assignment = anAssignment()
    const policy = toPolicy({ datasets: { visits: { path: '/dev/null' } }, models: pinned ? [pinned] : [] })
    if (decided) {
      const id = getDecisionId(
        assignment,
        { model: decided, dataset: policy.datasets.get('visits')! },
        policy,
      )
      await writeDecision(paths, id, { isApproved, time: '', review: [] })
    }
    const blob = { digest: DIGEST, size: 1 }
    const downloads = join(paths.reviews, assignment.uid, 'downloads')
    await mkdir(downloads, { recursive: true })
    await writeFile(blobFile(downloads, blob), 'a')
    const compiled = {
      digest: DIGEST,
      formerDigest: FORMER,
      operators: '',
      parameters: 1,
      layout: '',
      graphs: {},
    }
    const compilations = { run: () => Promise.resolve(compiled) }
    const account = await SiteAccount.open(paths)
    const judge = new CampaignJudge({ paths, account, compilations, now: () => 0 } as unknown as JudgeContext)
    const offer = { uid: assignment.uid, isParticipant: true, model: blob, classes: [] }
    await vi.waitFor(
      async () => expect((await judge.judge(assignment, offer, policy)).state).toBe(state),
      10_000,
    )
  },
)
