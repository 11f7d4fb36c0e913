// Environment variables common to the operator and the hub, and their parser.
import * as z from 'zod'

const LOG_LEVELS = ['trace', 'debug', 'info', 'warn', 'error'] as const

export const port = z.coerce.number().int().min(0).max(65535)

export const COMMON_SETTINGS = {
  POD_NAMESPACE: z.string().min(1, 'expected the namespace of the installation'),
  TRIBUTARY_LOG_LEVEL: z.enum(LOG_LEVELS).default('info'),
  TRIBUTARY_HEALTH_PORT: port.default(8080),
  /** For running outside a cluster. If absent, the pod's service account is used. */
  KUBECONFIG: z.string().optional(),
}

export type Environment = Record<string, string | undefined>

export function parseEnvironment<Shape extends z.ZodType>(
  shape: Shape,
  environment: Environment,
): z.output<Shape> {
  const result = shape.safeParse(environment)
  if (result.success) return result.data
  const problems = result.error.issues.map((issue) => {
    const name = issue.path.join('.')
    const value = environment[name]
    return `${value === undefined ? name : `${name}=${JSON.stringify(value)}`}: ${issue.message}`
  })
  throw new Error(`environment: ${problems.join('; ')}`)
}

/** An older chart renders this setting as `null`, which is treated as `{}`. */
export function parseJson(text: string, context: z.RefinementCtx): unknown {
  try {
    return (JSON.parse(text) as unknown) ?? {}
  } catch {
    context.addIssue({ code: 'custom', message: 'expected JSON' })
    return z.NEVER
  }
}
