import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { RolloutState } from '#federation/wire/generated/tributary.ts'
import { buildModelState, getModelStage } from './model-state.ts'
import { Model } from './stored-model.ts'
import type { ModelRollout } from '../rollout/target.ts'
import { validateModelPlan } from '#federation/coordinator/plan/plan.ts'
import type { VersionRecord } from '#federation/coordinator/store/records.ts'
import { modelPlan } from '../testing/scenario.ts'

let directory: string
beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'tributary-model-'))
})
afterEach(async () => rm(directory, { recursive: true, force: true }))

const blob = { digest: `sha256:${'0'.repeat(64)}`, size: 1 }

function version(number: number, campaign: string, round: number): VersionRecord {
  const metadata = { parentDigest: '', createdMs: 0, metrics: {}, participants: 1, samples: 1 }
  return { version: number, ...blob, ...metadata, campaign, round, manifest: blob }
}

describe('Model.findNewestVersion', () => {
  it("finds a campaign's version even if it is too old to appear in the state", async () => {
    const model = await Model.create(directory, validateModelPlan(modelPlan()))
    await model.addVersion(version(1, 'early', 3))
    await model.addVersion(version(2, 'early', 6))
    for (let number = 3; number <= 30; number++) await model.addVersion(version(number, 'late', number))
    expect(buildModelState(model).versions.some(({ campaign }) => campaign === 'early')).toBe(false)
    expect(model.findNewestVersion('early')).toMatchObject({ version: 2, round: 6 })
    expect(model.findNewestVersion('other')).toBeUndefined()
  })
})

describe('getModelStage', () => {
  it("changes when a rollout gate's counters change, but not when the number of updated nodes changes", async () => {
    const model = await Model.create(directory, validateModelPlan(modelPlan()))
    const stageWith = (total: number, updated: number): string => {
      const state = RolloutState.fromPartial({ step: 1, updated, gates: [{ metric: 'errorRate', total }] })
      model.rollout = { state } as ModelRollout
      return getModelStage(model)
    }
    expect(stageWith(20, 1)).not.toBe(stageWith(10, 1))
    expect(stageWith(10, 2)).toBe(stageWith(10, 1))
  })
})
