// The roles of a site's child processes.
import type { Dependencies } from '#edge-agent/actions/context.ts'
import type { Roles } from '#util/process/role.ts'

export const getSiteRoles = (dependencies: Dependencies): Roles => ({
  siteCompiler: async () => await import('./review/compile-process.ts'),
  siteWorker: async () => await (await import('./work/worker.ts')).runSiteWorker(dependencies),
})
