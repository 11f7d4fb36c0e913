// spec.datasets[].sqlite of a DeviceProfile: which table of a database to read.
import * as z from 'zod'

export const SqliteSettings = z
  .object({
    table: z.string().min(1).max(256).describe('Table or view to read, in its stored order.'),
  })
  .describe('Settings for SQLite databases with several tables.')
