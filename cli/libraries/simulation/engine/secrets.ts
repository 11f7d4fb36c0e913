// Stands in for the secrets of a private campaign. They follow from the fleet's seed, so that a simulation is
// repeatable. Anyone can therefore remove the noise: a simulated result has no guarantee.
import { hash } from 'node:crypto'
import { formatKeyReport } from '#federation/privacy/masking/certificate.ts'
import { getPublicKey } from '#federation/privacy/masking/keys.ts'
import { Certifier } from '#operator/federated-round/certificates/certifier.ts'

export class SimulatedSecrets {
  readonly certifier: Certifier
  readonly #uid: string
  readonly #keyReports = new Map<string, string>()
  #noiseKeys = 0

  /** @param uid the campaign's UID, which follows from the seed */
  constructor(uid: string) {
    this.#uid = uid
    this.certifier = new Certifier(this.derive('operator').toString('base64url'))
  }

  derive(...purpose: readonly (string | number)[]): Buffer {
    return hash('sha256', JSON.stringify([this.#uid, ...purpose]), 'buffer')
  }

  /** The hub draws its keys in the order of its rounds. */
  readonly createNoiseKey = (): Uint8Array => this.derive('hub', (this.#noiseKeys += 1))

  getIdentitySecret(device: string): string {
    return this.derive('identity', device).toString('base64url')
  }

  /** The termination message of the device's init container. */
  getKeyReport(device: string): string {
    const report =
      this.#keyReports.get(device) ?? formatKeyReport(getPublicKey('Ed25519', this.getIdentitySecret(device)))
    this.#keyReports.set(device, report)
    return report
  }
}
