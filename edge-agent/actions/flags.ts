// Validates the values of flags.
import { isIP } from 'node:net'

import { SettingsError } from '../settings-error.ts'

export function readNumber(flag: string, text: string, maximum: number): number {
  if (/^\d{1,10}$/.test(text) && Number(text) <= maximum) return Number(text)
  throw new SettingsError(`${flag} ${text}: expected a number from 0 to ${maximum}`)
}

export function readHost(address: string | undefined): string | undefined {
  if (address === undefined || isIP(address) !== 0) return address
  throw new SettingsError(`--host ${address}: expected an IP address of this machine, such as 127.0.0.1`)
}
