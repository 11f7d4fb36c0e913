// The local override commands are named here so that the CLI can list them without loading the server.
export const OVERRIDE_COMMANDS = ['hold', 'release', 'confirm'] as const
export type OverrideCommand = (typeof OVERRIDE_COMMANDS)[number]
