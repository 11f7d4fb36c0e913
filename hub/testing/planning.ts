// Reads a campaign's planning state as the operator does.
import { Change_Kind, StateChanges, type ControlClient } from '#federation/wire/generated/tributary.ts'
import { joinPieces } from '#federation/wire/pieces.ts'
import { bearer } from './clients.ts'
import { operatorToken } from './fakes.ts'

export async function readPlanning(control: ControlClient, uid: string, version = ''): Promise<StateChanges> {
  const pieces = control.readState(
    { kind: Change_Kind.CAMPAIGN, planning: true, uid, version },
    bearer(operatorToken),
  )
  return StateChanges.decode(await joinPieces(pieces))
}
