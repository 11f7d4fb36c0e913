/* Reads a round's state directly from the volume of a hub or edge controller, bypassing its API. */
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { CommitRecord } from '#federation/coordinator/store/records.ts'

export class RoundOnDisk {
  readonly #folder: string

  constructor(volume: string, campaign: string, round: number) {
    this.#folder = join(volume, 'campaigns', campaign, 'rounds', String(round))
  }

  /** Nodes with an accepted update. */
  accepted(): string[] {
    const updates = join(this.#folder, 'updates')
    const nodes = existsSync(updates) ? readdirSync(updates) : []
    return nodes.filter((node) => existsSync(join(updates, node, 'update.json')))
  }

  /** The merged updates. The round must be committed. */
  committed(): CommitRecord['updates'] {
    const text = readFileSync(join(this.#folder, 'commit.json'), 'utf8')
    return CommitRecord.parse(JSON.parse(text)).updates
  }

  phase(): string {
    const has = (name: string): boolean => existsSync(join(this.#folder, `${name}.json`))
    if (has('closed')) return 'closed'
    if (has('result')) return 'evaluating'
    if (has('commit')) return 'merging'
    return has('plan') ? 'collecting' : 'opening'
  }
}
