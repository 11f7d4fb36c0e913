// Decides whether `tributary run` may start a folder's container trainers, and sets up their processes.
import { mkdir, mkdtemp } from 'node:fs/promises'
import { availableParallelism, tmpdir } from 'node:os'
import { join } from 'node:path'
import { getContainerTrainer } from '#crds/federated-round/spec-access.ts'
import { withFileErrors } from '#util/files/bounded.ts'
import { isSafetensors } from '#util/safetensors/header.ts'
import type { CampaignFolder } from '#local/folder/campaign-folder.ts'
import { findCampaignModel } from '#local/folder/campaign-model.ts'
import { type Finding, locate } from '#local/folder/finding.ts'
import { findClosedDatasets, formatCommand, NO_GRAPH, runsUserCode } from '#local/folder/trainers.ts'
import { chooseThreads, withTrainerDefaults } from '#local/pods/trainer-command.ts'
import type { LocalTrainersOptions } from '#local/pods/trainers.ts'
import { getCandidates } from '#simulation/candidates.ts'
import { loadSourceBytes } from '#simulation/model-bytes.ts'

export function validateTrainers(
  { path, rounds, profiles }: CampaignFolder,
  isAllowed: boolean,
): (string | Finding)[] {
  return rounds.filter(runsUserCode).flatMap((round): (string | Finding)[] => {
    const command = getContainerTrainer(round.spec)?.command
    const closed = findClosedDatasets(round, profiles)
    const unset =
      "spec.trainer.container.command is not set, and a local run cannot use the image's entrypoint; set it, such as [python, train.py]"
    if (!command) return [...closed, locate(round, 'spec.trainer.container', unset)]
    const consent = `FederatedRound ${JSON.stringify(round.metadata.name)}: spec.trainer would run this command in ${path}, with your permissions and environment:\n  ${formatCommand(command)}\nIf you trust it, pass --allow-trainer.`
    return isAllowed ? closed : [...closed, consent]
  })
}

/** Returns an error for each campaign that gives a safetensors model to the built-in engine. */
export async function findMissingTrainers(folder: CampaignFolder): Promise<Finding[]> {
  const errors: Finding[] = []
  for (const round of folder.rounds.filter((each) => !runsUserCode(each))) {
    const model = findCampaignModel(folder, round)
    // The hub reports a wrong digest.
    const bytes = model && (await loadSourceBytes(folder, model).catch(() => undefined))
    if (bytes && isSafetensors(bytes)) errors.push(locate(round, 'spec.modelRef', NO_GRAPH))
  }
  return errors
}

export interface TrainerSetup {
  readonly out: string | undefined
  /** The user's whole environment. */
  readonly environment: LocalTrainersOptions['environment']
  readonly print: (line: string) => void
}

/** Returns undefined if the folder has no container trainer. Creates the directory for the logs. */
export async function prepareTrainers(
  folder: CampaignFolder,
  { out, environment, print }: TrainerSetup,
): Promise<LocalTrainersOptions | undefined> {
  const rounds = folder.rounds.filter(runsUserCode)
  if (rounds.length === 0) return undefined
  const atOnce = rounds
    .map((round) => Math.min(getCandidates(folder, round).size, round.spec.participants.perRound ?? Infinity))
    .reduce((sum, count) => sum + count, 0)
  const threads = chooseThreads(environment, availableParallelism(), atOnce)
  const logDir = await createLogDir(out)
  for (const { metadata, spec } of rounds)
    print(`Trainer of ${metadata.name}: ${formatCommand(getContainerTrainer(spec)?.command ?? [])}`)
  const limit = threads === undefined ? '' : `, with OMP_NUM_THREADS=${threads}`
  print(`  one process per device in ${folder.path}${limit}; logs in ${logDir}`)
  print('  not applied locally: image, resources, supplementalGroups and the read-only mount of the data')
  return {
    folder: folder.path,
    logDir,
    tempDir: tmpdir(),
    environment: withTrainerDefaults(environment, threads),
  }
}

/** The logs outlive the run's state directory, because errors refer to them. */
export async function createLogDir(out: string | undefined): Promise<string> {
  if (out === undefined) return await mkdtemp(join(tmpdir(), 'tributary-logs-'))
  const dir = join(out, 'logs')
  await withFileErrors(dir, 'write', () => mkdir(dir, { recursive: true }))
  return dir
}
