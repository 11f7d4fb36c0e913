import { InvalidArgumentError } from 'commander'

/** Returns the parser of a flag whose value is an integer from 1 to `maximum`. */
export function createCountParser(maximum: number): (text: string) => number {
  return (text) => {
    if (/^[1-9]\d*$/.test(text) && Number(text) <= maximum) return Number(text)
    throw new InvalidArgumentError(`Expected an integer from 1 to ${maximum}.`)
  }
}
