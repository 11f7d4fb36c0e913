// Builds the parts of the status that come from what container trainers report apart from their evaluations. Pure.
import { listUnsentKeys, selectCodes, type TrainerWarning } from '#federation/trainer/report.ts'
import type { RoundState } from '#federation/wire/generated/tributary.ts'

const WARNINGS: Record<TrainerWarning, string> = {
  SamePartition:
    'the Flower app read partition-id or num-partitions, which is partition 0 of 1 on every node, and was not seen to open its node\'s data, so all may train on the same data: load the data from TRIBUTARY_DATA or node_config["data-path"], or, unless the app tests for these keys, set both with --node-config',
  MissedFirstRound:
    "the NVFlare script started after round 0, so it trained without whatever it sets up in that round, such as differential privacy: do the setup in the script's first training, whichever round that is",
  KeyNotSent:
    'the app asked for keys that were not sent{keys}, so it may have used its defaults: set them in trainer.container.config, or with --node-config for node_config; read the round from config["server-round"] in Flower, or from current_round in NVFlare; the trainer\'s log gives the line of each lookup',
  UntestedVersion:
    "the trainer's Flower or NVFlare is newer than the releases that its adapter is tested with: check the results, and then pass --allow-untested-version, or install the release that the trainer's log names",
  PartialModel:
    "the Flower app returns only its first arrays, so the published model has the initial values of the others, whereas the nodes' metrics use their own",
}

/** The declared metrics that came with the round's updates. An evaluation need not have them too. */
export function listUpdateMetrics({ trainer, trainingLoss }: RoundState): string[] {
  const names = Object.keys({ ...trainer?.training, ...trainer?.received })
  return Number.isFinite(trainingLoss) ? ['loss', ...names] : names
}

export function checkTrainer(
  done: RoundState | undefined,
): { reason: TrainerWarning; message: string } | undefined {
  const nodes = done?.trainer?.warnings ?? {}
  const codes = selectCodes(Object.keys(nodes))
  const [reason] = codes
  const keys = listUnsentKeys(Object.keys(nodes)).map((key) => `"${key}"`)
  const named = keys.length === 0 ? '' : ` (${keys.join(', ')})`
  const message = codes
    .map((code) => `first on node ${nodes[code]}: ${WARNINGS[code].replace('{keys}', named)}`)
    .join('; ')
  return reason && { reason, message }
}
