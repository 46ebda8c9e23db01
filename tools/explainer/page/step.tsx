/** The panel that explains the current step. */
import type { StepView, View } from '../run/view.js'
import { showStep } from '../run/view.js'
import { ClauseText, PremiseText } from './clause.js'
import { Collapsible } from './collapsible.js'

/** Renders the step's outcome, the clauses and premises that applied, and the actions of the specification. */
export const Step = ({ view }: { readonly view: View }) => (
  <section class="step" aria-labelledby="step-title">
    <h2 id="step-title">{showStep(view)}</h2>
    {view.steps.map((step, index) => (
      <StepDetails key={index} step={step} isNamed={view.steps.length > 1} />
    ))}
    {view.abstract.length === 0 ? null : (
      <Collapsible
        class="abstract"
        summary={
          <>
            Actions of the specification: <b>{[...new Set(view.abstract.map(({ action }) => action))].join(', ')}</b>
          </>
        }
      >
        {() => (
          <ul>
            {view.abstract.map(({ action, what, state }, index) => (
              <li key={index}>
                <b>{action}</b>: {what}
                <code>{state}</code>
              </li>
            ))}
          </ul>
        )}
      </Collapsible>
    )}
  </section>
)

/** Renders one server's step. `isNamed` is true if several steps share the panel, so that each needs a title. */
const StepDetails = ({ step, isNamed }: { readonly step: StepView; readonly isNamed: boolean }) => (
  <div class="handled">
    {isNamed ? <h3>{step.title}</h3> : null}
    {step.outcome.length === 0 ? null : (
      <ul class="outcome">
        {step.outcome.map((line) => (
          <li key={line}>{line}</li>
        ))}
      </ul>
    )}
    {isNamed ? (
      <Collapsible summary="Clauses and premises">{() => <Reasons step={step} />}</Collapsible>
    ) : (
      <Reasons step={step} />
    )}
  </div>
)

/** Renders why a step happened: the premises (guards) that it evaluated, and the clauses that justify it. */
const Reasons = ({ step }: { readonly step: StepView }) => (
  <>
    {step.premises.length === 0 ? null : (
      <ul class="premises" aria-label="Evaluated premises">
        {step.premises.map(([name, verdict]) => (
          <li key={name} class={verdict ? 'yes' : 'no'}>
            <b>{verdict ? 'yes' : 'no'}</b> <PremiseText name={name} /> <small>{name}</small>
          </li>
        ))}
      </ul>
    )}
    {step.clauses.map((id) => (
      <ClauseText key={id} id={id} />
    ))}
  </>
)
