/** Runs a property that may fail. */
import * as fc from 'fast-check'

/** Resolves to the outcome of the property, where `fc.assert` would reject. */
export const runDetails = async <Values>(
  property: fc.Property<Values>,
  parameters: fc.Parameters<Values>,
): Promise<fc.RunDetails<Values>> => {
  const { promise, resolve } = Promise.withResolvers<fc.RunDetails<Values>>()
  const plugins = [...(parameters.plugins ?? []), () => ({ onAllRunsComplete: resolve })]
  await fc.assert(property, { ...parameters, plugins, noDefaultPlugins: true })
  return promise
}
