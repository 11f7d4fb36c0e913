/** The center gets this message under every policy, so it must quote no path and nothing of the data. */
export class Refusal extends Error {
  override readonly name = 'Refusal'
}
