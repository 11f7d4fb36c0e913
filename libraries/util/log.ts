// The shared log format: JSON lines with named levels. Loki reads `level`; Google Cloud Logging reads `severity`.
import { type LoggerOptions, stdTimeFunctions } from 'pino'

const SEVERITIES: Readonly<Record<string, string>> = {
  trace: 'DEBUG',
  debug: 'DEBUG',
  info: 'INFO',
  warn: 'WARNING',
  error: 'ERROR',
  fatal: 'CRITICAL',
}

export const LOG_FORMAT: LoggerOptions = {
  formatters: { level: (level) => ({ level, severity: SEVERITIES[level] ?? 'DEFAULT' }) },
  timestamp: stdTimeFunctions.isoTime,
}
