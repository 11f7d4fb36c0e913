// `make demo-city-cluster`: runs examples/city on a real cluster until Ctrl-C. The cluster stays until `make down`.
import { once } from 'node:events'
import { dirname } from 'node:path'
import { createProgress } from '#build/common/progress.ts'
import { toolPath } from '#build/tools/tools.ts'
import { CITY, startCity, trainCity } from '#e2e/city/on-cluster.ts'
import { clusterUp, productUp } from '#e2e/product/up.ts'
import { getErrorMessage } from '#util/errors.ts'

const print = (text: string): boolean => process.stdout.write(`${text}\n`)
const progress = createProgress()

try {
  const cluster = await clusterUp(progress)
  await productUp(cluster, progress)
  await using city = await startCity(cluster, progress)
  print(`\nThe city is at ${city.url} and shows the forecasts once training has finished.\n`)
  await trainCity(cluster, city, progress)
  print(`\n$ kubectl get tributary --namespace=${CITY}`)
  print(await cluster.kubectl(['get', 'tributary', `--namespace=${CITY}`]))
  print(`The city is live at ${city.url} until Ctrl-C. Look around:
  export PATH="${dirname(toolPath('kubectl'))}:$PATH" KUBECONFIG="${cluster.kubeconfig}"
  kubectl logs --namespace=${CITY} deployment/city-app --follow
make down takes the cluster away.`)
  await Promise.race([once(process, 'SIGINT'), once(process, 'SIGTERM')])
} catch (error) {
  process.stderr.write(`\nThe demo failed: ${getErrorMessage(error)}\n`)
  process.exitCode = 1
}
