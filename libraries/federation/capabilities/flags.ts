// The boolean fields with which a program announces its capabilities.
import { CAPABILITIES, type Capability } from './capabilities.ts'
import type { Cell, Messages } from './cells.ts'

function listFlags(message: keyof Messages): [Capability, PropertyKey][] {
  return Object.entries(CAPABILITIES).flatMap(([name, row]) =>
    Object.values<Cell | string>(row).flatMap((cell): [Capability, PropertyKey][] =>
      typeof cell !== 'string' && cell.flag?.message === message
        ? [[name as Capability, cell.flag.field]]
        : [],
    ),
  )
}

/** The flags that this release sets in a message. */
export function announce<Name extends keyof Messages>(message: Name): Partial<Messages[Name]> {
  return Object.fromEntries(listFlags(message).map(([, field]) => [field, true])) as Partial<Messages[Name]>
}

export function listLacking<Name extends keyof Messages>(message: Name, peer: Messages[Name]): Capability[] {
  return listFlags(message).flatMap(([name, field]) => (Reflect.get(peer, field) === true ? [] : name))
}
