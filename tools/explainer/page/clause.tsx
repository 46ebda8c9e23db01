/** A clause of the specification, which expands to its text and then to its code. */
import type { Listing } from '../embedded.js'
import { Collapsible } from './collapsible.js'
import { readEmbedded } from './embedded.js'

const { byId = {}, listings = {} } = readEmbedded('rules') ?? {}

/** Renders the title of a clause or an invariant, which expands. Renders only the id of any other check. */
export const ClauseText = ({ id }: { readonly id: string }) => {
  const rule = Object.hasOwn(byId, id) ? byId[id] : undefined
  if (rule === undefined) return <p class="clause">{id}</p>
  const title = <span dangerouslySetInnerHTML={{ __html: rule.titleHtml }} />
  return (
    <Collapsible
      class="clause"
      summary={
        <>
          <b>{id}</b> {title}
        </>
      }
    >
      {() => (
        <div class="rule">
          <div class="prose" dangerouslySetInnerHTML={{ __html: rule.textHtml }} />
          {rule.code.map((key) => listings[key] && <Code key={key} id={key} listing={listings[key]} />)}
        </div>
      )}
    </Collapsible>
  )
}

const Code = ({ id, listing: { line, text } }: { readonly id: string; readonly listing: Listing }) => (
  <Collapsible
    class="code"
    summary={
      <>
        Code: <code>{id.split('#')[1]}</code> <small>{id.replace(/#.*/, `:${line}`)}</small>
      </>
    }
  >
    {() => <pre tabIndex={0}>{text}</pre>}
  </Collapsible>
)

/** Renders the description of a premise such as `DISC-4.newer`. */
export const PremiseText = ({ name }: { readonly name: string }) => (
  <span dangerouslySetInnerHTML={{ __html: byId[name.slice(0, name.indexOf('.'))]?.premisesHtml[name] ?? '' }} />
)
