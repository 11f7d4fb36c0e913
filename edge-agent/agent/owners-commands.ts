// What the owner of a node can say there. On its own, so that the program's commands load nothing of the agent.
export const OWNERS_COMMANDS = ['hold', 'release', 'confirm'] as const
export type OwnersCommand = (typeof OWNERS_COMMANDS)[number]
