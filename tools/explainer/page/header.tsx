/** The page header: the list of scenarios and the switch to the details. */
import { useRef } from 'preact/hooks'
import type { AttackPreset, Preset } from '../run/scenarios.js'
import { presetGroups } from '../run/scenarios.js'
import type { Player } from '../stage/player.js'

interface Properties {
  readonly player: Player
  readonly open: (preset: Preset | AttackPreset) => void
  readonly showsDetails: boolean
  readonly toggleDetails: () => void
}

/** Renders the header. */
export const Header = ({ player, open, showsDetails, toggleDetails }: Properties) => (
  <header>
    <h1>ZAB</h1>
    <ScenarioList current={player.preset} open={open} />
    <button type="button" data-control="details" class={showsDetails ? 'primary' : ''} onClick={toggleDetails}>
      {showsDetails ? 'Return' : 'Details'}
    </button>
  </header>
)

interface ListProperties extends Pick<Properties, 'open'> {
  readonly current: Player['preset']
}

/** Renders a button with the title of the current scenario, and the dialog of all scenarios that it opens. */
const ScenarioList = ({ current, open }: ListProperties) => {
  const dialog = useRef<HTMLDialogElement>(null)
  const close = (): void => dialog.current?.close()
  const show = (): void => {
    dialog.current?.showModal()
    dialog.current?.querySelector<HTMLElement>('[aria-current]')?.focus()
  }
  const choose = (preset: Preset | AttackPreset): void => {
    close()
    open(preset)
  }
  return (
    <>
      <button type="button" data-control="scenarios" data-preset={current?.id} aria-haspopup="dialog" onClick={show}>
        <small>Scenario</small> <span>{current?.title ?? 'A shared run'}</span>
      </button>
      <dialog
        ref={dialog}
        aria-labelledby="scenarios-title"
        onClick={({ target }) => (target === dialog.current ? close() : undefined)}
      >
        <div class="dialog-head">
          <h2 id="scenarios-title">Scenarios</h2>
          <button type="button" onClick={close}>
            Close
          </button>
        </div>
        <div class="groups">
          {presetGroups.map(({ title, about, presets }, index) => (
            <details key={title} open={index === 0 || title === current?.group}>
              <summary>{title}</summary>
              <p>{about}</p>
              {presets.map((preset) => (
                <button
                  key={preset.id}
                  type="button"
                  data-open={preset.id}
                  aria-current={preset === current || undefined}
                  onClick={() => choose(preset)}
                >
                  {preset.title}
                </button>
              ))}
            </details>
          ))}
        </div>
      </dialog>
    </>
  )
}
