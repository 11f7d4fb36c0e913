// All reasons why an agent may serve the global model although the node trained personal parameters for the version.
export const PERSONAL_REASONS = {
  ParametersExpired:
    'The node no longer has its personal parameters from the round that produced the version.',
  ParametersUnreadable:
    'The file cannot be read, is too large or damaged, or has values that are not finite.',
  ParametersMismatch:
    "The parameters belong to another model, campaign or version, or do not fit the version's tensors.",
  PersonalModelUnusable: 'The personalized model failed its smoke test, or exceeds the memory or time limit.',
} as const

export type PersonalReason = keyof typeof PERSONAL_REASONS

/** The name is the reason, because only an error's name and message cross from a child process. */
export class PersonalError extends Error {
  constructor(reason: PersonalReason, message: string) {
    super(message)
    this.name = reason
  }
}

export function getPersonalReason(error: unknown): PersonalReason {
  const name = error instanceof Error ? error.name : ''
  return Object.hasOwn(PERSONAL_REASONS, name) ? (name as PersonalReason) : 'PersonalModelUnusable'
}
