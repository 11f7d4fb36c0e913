// Builds the Python trainer image of the e2e tests, or a variant, and loads it into the test cluster. See --help.
import { Command } from 'commander'
import { attachCluster } from '#e2e/cluster/providers.ts'
import { ensureTrainerArchive, TEST_TRAINER, type TrainerImage, trainerReference } from './image.ts'

const EXAMPLE = `
Example:
  node e2e/images/trainer/main.ts --tag mine --pip flwr==1.47.0 --files ./app --load

Then allow docker.io/tributary/trainer:mine in the chart's trainers.allowed, with anyCommand: true, and set
trainer.container.command, such as [python, -m, tributary_fl.flower, "app.client:app"].`

await new Command('trainer-image')
  .description('Build an image with Python, numpy, safetensors and tributary-fl, without a registry')
  .option('--tag <tag>', `tag of ${trainerReference('TAG')}`, TEST_TRAINER.tag)
  .option('--pip <requirements...>', 'further pip packages; they must have wheels', [])
  .option('--files <paths...>', 'files and directories to copy into /app, the working directory', [])
  .option('--load [cluster]', 'load the image onto the nodes of this running cluster (default: "default")')
  .addHelpText('after', EXAMPLE)
  .action(async ({ load, ...image }: TrainerImage & { load?: string | true }) => {
    const archive = await ensureTrainerArchive(image)
    process.stdout.write(`${trainerReference(image.tag)}: ${archive}\n`)
    if (load === undefined) return
    const name = load === true ? 'default' : load
    const cluster = await attachCluster(name)
    if (!cluster) throw new Error(`cluster "${name}" is not running: start it with make up`)
    await cluster.loadImage(archive)
  })
  .parseAsync()
