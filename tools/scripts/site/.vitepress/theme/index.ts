/** The default theme, plus Mermaid diagrams. Mermaid is loaded only by pages that have a diagram. */
import mermaidUrl from '@mermaid-js/tiny/dist/mermaid.tiny.js?url'
import type { Theme } from 'vitepress'
import { useData } from 'vitepress'
import DefaultTheme from 'vitepress/theme'
import { defineComponent, h, onMounted, ref, watchPostEffect } from 'vue'
import { keepPlace } from './keep-place.js'
import './style.css'

/** The prebuilt bundle is a classic script that defines this global. */
declare const mermaid: {
  readonly initialize: (config: object) => void
  readonly render: (id: string, source: string) => Promise<{ readonly svg: string }>
}

/** A diagram is only as wide as its labels need, so that it stays legible when it shrinks to the width of a phone. */
const SEQUENCE_LAYOUT = {
  mirrorActors: false,
  width: 40,
  height: 36,
  actorMargin: 20,
  noteMargin: 14,
  diagramMarginX: 4,
}

let loaded: Promise<unknown> | undefined
let nextId = 0

const Diagram = defineComponent(
  (props: { readonly source: string }) => {
    const { isDark } = useData()
    const svg = ref('')
    watchPostEffect(async () => {
      const theme = isDark.value ? 'dark' : 'neutral'
      await (loaded ??= new Promise((onload, onerror) => {
        document.head.append(Object.assign(document.createElement('script'), { src: mermaidUrl, onload, onerror }))
      }))
      mermaid.initialize({ startOnLoad: false, theme, sequence: SEQUENCE_LAYOUT })
      svg.value = (await mermaid.render(`diagram-${nextId++}`, decodeURIComponent(props.source))).svg
    })
    return () => h('div', { class: 'diagram', innerHTML: svg.value })
  },
  { props: ['source'] },
)

export default {
  extends: DefaultTheme,
  setup: () => onMounted(keepPlace),
  enhanceApp: ({ app }) => void app.component('Diagram', Diagram),
} satisfies Theme
