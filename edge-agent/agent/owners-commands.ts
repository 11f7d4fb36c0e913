// Names of the local override commands. A separate file, so that the CLI can list them without loading the server.
export const OWNERS_COMMANDS = ['hold', 'release', 'confirm'] as const
export type OwnersCommand = (typeof OWNERS_COMMANDS)[number]
