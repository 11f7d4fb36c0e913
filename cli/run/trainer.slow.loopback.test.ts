// Runs campaigns with a container trainer through `tributary run`: operator, hub, pods, agents and the user's command.
import { existsSync, globSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { decodeSafetensors } from '#util/safetensors/file.ts'
import { isRunning, ProcessGroup } from '../testing/process-group.ts'
import { writeTrainerCampaign, type TrainerOverrides } from '../testing/trainer-folder.ts'
import { CLI_PROGRAM } from '../testing/entry.ts'

const PATIENCE = { timeout: 120_000 }

let folder: string
let run: ProcessGroup | undefined
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'tributary-test-'))
})
afterEach(() => {
  run?.killAll()
  rmSync(folder, { recursive: true })
})

function start(
  overrides: TrainerOverrides,
  { flags = ['--allow-trainer'], TMPDIR = folder } = {},
): ProcessGroup {
  writeTrainerCampaign(join(folder, 'job'), overrides)
  run = new ProcessGroup([CLI_PROGRAM, 'run', 'job', '--out=out', ...flags], folder, {
    TMPDIR,
    OWN: 'inherited',
  })
  return run
}

/** The first line of each log, in which the trainer describes itself. */
function readTrainers(): { pids: number[]; shared: string }[] {
  return globSync(join(folder, 'out/logs/*.log'))
    .sort()
    .flatMap((log) => readFileSync(log, 'utf8').split('\n').slice(0, -1).slice(0, 1))
    .map((line) => JSON.parse(line) as { pids: number[]; shared: string })
}

const listSurvivors = (): number[] => readTrainers().flatMap(({ pids }) => pids.filter(isRunning))

function readSavedMean(): number {
  const { tensors } = decodeSafetensors(readFileSync(join(folder, 'out/mean.safetensors')))
  return Buffer.from(tensors[0]?.data ?? []).readFloatLE()
}

describe('tributary run with a container trainer', () => {
  it('shows the command and starts nothing without --allow-trainer', async () => {
    const refused = start({ container: { command: ['touch', 'has run'] } }, { flags: [] })
    expect(await refused.ended).toBe(2)
    expect(refused.errors).toContain("\n  touch 'has run'\nIf you trust it, pass --allow-trainer.")
    expect(existsSync(join(folder, 'job/has run'))).toBe(false)
  })

  it('trains a safetensors model, delivers it to the agents and leaves no process behind', async () => {
    const deep = join(folder, 'deep'.repeat(30))
    mkdirSync(deep)
    const done = start({ model: { serving: { nodeSelector: {} } } }, { TMPDIR: deep })
    expect(await done.ended, done.errors + done.output).toBe(0)
    // Halfway to the mean of 2 and 6, twice.
    expect(readSavedMean()).toBe(3)
    expect(done.output).toMatch(/\n {2}loss +5\.000 +20\.000.*\n {2}distance +2\.000 +4\.000/)
    expect(done.output).toContain('training in round 2: distance 2.000')
    expect(done.output).not.toContain('secret')
    expect(done.output).toContain('  a, b: version 2, ready')
    expect(done.output).toContain('note: with a container trainer, no test set is scored')
    expect(readTrainers()).toMatchObject(
      ['a', 'b'].map((device) => ({
        cwd: join(folder, 'job'),
        own: 'inherited',
        mode: '700',
        data: join(folder, 'job/data', device, 'number.own'),
      })),
    )
    expect(readTrainers().filter(({ shared }) => existsSync(dirname(shared)))).toEqual([])
    await expect.poll(listSurvivors).toEqual([])
  })

  it('passes a directory with its glob, and saves a model that no agent serves', async () => {
    const done = start({ dataset: { hostPath: '/srv/mean', files: 'number.own' }, round: { rounds: 1 } })
    expect(await done.ended, done.errors + done.output).toBe(0)
    expect(readSavedMean()).toBe(2)
  })

  it('masks the updates under secure aggregation, and counts the change that exceeds maxChange', async () => {
    const privacy = { secureAggregation: { minMembers: 3, maxChange: 8 } }
    const round = { rounds: 1, completion: { minUpdates: 3 }, aggregation: { maxSamples: 1 }, privacy }
    const done = start({ round, numbers: { c: 100 } })
    expect(await done.ended, done.errors + done.output).toBe(0)
    // The changes are 1, 3 and 50.
    expect(readSavedMean()).toBeCloseTo((1 + 3 + 8) / 3, 5)
    expect(done.output).toMatch(/1 Summed; 1 changes? exceeded maxChange/)
  })

  it('fails with the end of the log if the trainer crashes at its start', async () => {
    const failed = start({ container: { command: ['sh', '-c', 'echo "no module $((40 + 2))" >&2; exit 3'] } })
    expect(await failed.ended).toBe(1)
    expect(failed.output).toContain('FederatedRound mean cannot finish its first round')
    expect(failed.output).toMatch(
      /The trainer on a exited \d times, last with code 3\. End of out\/logs\/mean_a\.log:\n {2}no module 42\n/,
    )
  })

  it('saves the version of a finished campaign if another is interrupted', async () => {
    writeTrainerCampaign(join(folder, 'job'), { container: { config: { mode: 'hang' } } })
    const hanging = readFileSync(join(folder, 'job/manifests/FederatedRound.json'), 'utf8')
    writeFileSync(join(folder, 'job/manifests/hang.json'), hanging.replace('"name":"mean"', '"name":"hang"'))
    const stopped = start({ round: { rounds: 1 } })
    await expect.poll(() => stopped.output, PATIENCE).toMatch(/\nmean\s+Completed/)
    stopped.kill('SIGINT')
    expect(await stopped.ended).toBe(130)
    expect(readSavedMean()).toBe(2)
  })

  it('ends the trainers and their children if it is killed', async () => {
    const killed = start({ container: { config: { mode: 'hang' } } })
    await expect.poll(listSurvivors, PATIENCE).toHaveLength(4)
    killed.kill('SIGKILL')
    await expect.poll(listSurvivors, PATIENCE).toEqual([])
  })
})
