import { useEffect, useRef } from 'react'
import { Icon } from '../ui/Icon'
import { useLab } from './connection'
import type { Scene, Story } from './state'
import { fromLab, sentenceOf, t } from './words'

function Verdict({ story }: { story: Story }) {
  if (story.state === 'playing') return null
  if (story.state === 'stopped') return <span className="hint">{t('Stopped.')}</span>
  if (story.state === 'passed') return <span className="story-passed"><Icon name="check" />{t('All checks held.')}</span>
  return <span className="story-failed">{t('A check failed:')} <bdi lang="en">{story.problem}</bdi></span>
}

/** The sentences so far, to read again. */
function Transcript({ story }: { story: Story }) {
  const end = useRef<HTMLParagraphElement>(null)
  // Only the panel scrolls: the user may be looking at another part of the page.
  useEffect(() => {
    const [last, panel] = [end.current, end.current?.closest('[role="tabpanel"]')]
    if (last && panel) panel.scrollTop += Math.max(0, last.getBoundingClientRect().bottom + 12 - panel.getBoundingClientRect().bottom)
  }, [story.steps.length, story.state])
  return (
    <div className="transcript">
      {/* oxlint-disable-next-line react/no-array-index-key -- steps are only added */}
      <ol>{story.steps.map((step, at) => <li key={at}>{sentenceOf(step)}</li>)}</ol>
      <p ref={end} role="status"><Verdict story={story} /></p>
    </div>
  )
}

/** A click plays a story, in place of the one that plays. A click on that one stops it. */
export function Stories({ scenes, story }: { scenes: readonly Scene[]; story: Story | null }) {
  const lab = useLab()
  const playing = story?.state === 'playing' ? story.scene : undefined
  const choose = async (scene: string) => {
    if (playing !== undefined) await lab.act('stop', {})
    if (playing !== scene) await lab.act('play', { scene })
  }
  return (
    <ul className="stories">
      {scenes.map(({ id, title, summary }) => (
        <li key={id}>
          <button type="button" className="story" aria-pressed={id === playing} title={fromLab(summary)} onClick={() => void choose(id)}>
            <span className="story-sign"><Icon name={id === playing ? 'stop' : 'play'} /></span>
            {fromLab(title)}
          </button>
          {story?.scene === id && <Transcript story={story} />}
        </li>
      ))}
    </ul>
  )
}
