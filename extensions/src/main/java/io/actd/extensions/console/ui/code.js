// The field in which a value is typed. It is CodeMirror 5, loaded on first use: version 6 needs a bundler or an inline import map.
import { html, useLayoutEffect, useMemo, useRef, useState } from './lib/preact.js';
import { Badge, Loaded, useQuery } from './components.js';
import { indent, oneLine } from './values.js';

const MODES = { JSON: 'application/json', YAML: 'text/x-yaml' };
const DETECTED_LENGTH = 1000;

let library;

async function loadLibrary() {
  const style = new Promise((onload, onerror) =>
    document.head.append(Object.assign(document.createElement('link'), { rel: 'stylesheet', href: 'lib/codemirror.css', onload, onerror })));
  try {
    await Promise.all([style, import('./lib/codemirror.js')]);
    await Promise.all([import('./lib/codemirror-json.js'), import('./lib/codemirror-yaml.js')]);
  } catch (cause) {
    throw new Error('The editor could not be loaded. Reload the page.', { cause });
  }
  return globalThis.CodeMirror;
}

/** Also recognizes broken JSON, but takes neither "[section]" nor "{{ template }}" for it. */
export function detectLanguage(key, text) {
  const start = text.slice(0, DETECTED_LENGTH);
  if (/\.ya?ml$/.test(key)) return 'YAML';
  if (key.endsWith('.json') || /^\s*(\{(?![{%])|\[\s*(["{[\]]|(-?[\d.]+|true|false|null)\s*[,\]]))/.test(start)) return 'JSON';
  return /^(---$|(- )?[\w./-]+:( |$))/m.test(start) ? 'YAML' : 'Text';
}

const finalNewline = text => (text.endsWith('\n') ? '\n' : '');

function jsonError(text) {
  try {
    JSON.parse(text.replace(/^\ufeff/, ''));
    return null;
  } catch (error) {
    return error.message;
  }
}

/** JSON on one line is edited indented, like the viewer shows it, if join() restores it exactly. */
export function layoutOf(original) {
  if (!/^[{[].{2,}\n?$/.test(original) || jsonError(original)) return { initial: original };
  const initial = indent(original);
  const join = ['', ' '].map(space => text => oneLine(text, space) + finalNewline(original)).find(each => each(initial) === original);
  return join ? { initial, join } : { initial: original };
}

/** The state of a ValueField. result() returns the text to save, and throws for broken JSON that the user has not accepted. */
export function useDraft(key, original, hex) {
  const { initial, join } = useMemo(() => layoutOf(original), []);
  const [text, setText] = useState(initial);
  const [joined, setJoined] = useState(Boolean(join));
  const [warned, setWarned] = useState(false);
  const [accepted, setAccepted] = useState(false);
  const language = hex ? 'Hex' : join || detectLanguage(key, original) === 'JSON' ? 'JSON' : detectLanguage(key, text);
  const error = useMemo(() => language === 'JSON' && jsonError(text), [language, text]);
  function result() {
    if (!error) return joined ? join(text) : text;
    if (accepted) return text;
    setWarned(true);
    throw new Error(`Not saved: the value is not valid JSON. ${error}`);
  }
  return { text, setText, language, error, warned, accepted, setAccepted, join, joined, setJoined, result, changed: text !== initial };
}

export function ValueField({ draft: { text, setText, language, error, warned, accepted, setAccepted, join, joined, setJoined }, autofocus }) {
  const { data, error: loadError } = useQuery(() => (library ??= loadLibrary()), []);
  const format = () => setText(indent(text) + finalNewline(text));
  return html`<div class="code">
    <header>
      <span class="muted">Value</span>
      <${Badge} tone=${error ? 'warn' : ''}>${error ? 'Invalid JSON' : language}<//>
      ${error && warned && html`<label class="inline">
        <input type="checkbox" checked=${accepted} onChange=${event => setAccepted(event.target.checked)} />Allow invalid JSON
      </label>`}
      ${join && !error && html`<label class="inline">
        <input type="checkbox" checked=${joined} onChange=${event => setJoined(event.target.checked)} />Store on one line
      </label>`}
      ${language === 'JSON' && html`<button type="button" disabled=${Boolean(error)} onClick=${format}>Format</button>`}
    </header>
    <${Loaded} query=${{ data, error: loadError }}>${CodeMirror => html`
      <${Code} CodeMirror=${CodeMirror} text=${text} mode=${MODES[language] ?? 'text/plain'} autofocus=${autofocus} onChange=${setText} />`}
    <//>
  </div>`;
}

function Code({ CodeMirror, text, mode, autofocus = false, onChange }) {
  const parent = useRef();
  const editor = useRef();
  useLayoutEffect(() => {
    editor.current = new CodeMirror(parent.current, {
      value: text, mode, autofocus, theme: 'console', lineNumbers: true, lineWrapping: true, screenReaderLabel: 'Value',
      // Typing must not indent existing lines again.
      smartIndent: false, electricChars: false, indentWithTabs: /^\t/m.test(text),
      // Left to the browser, which moves the focus or closes the dialog.
      extraKeys: { Tab: false, 'Shift-Tab': false, Esc: false },
    });
    editor.current.on('changes', () => onChange(editor.current.getValue()));
  }, []);
  useLayoutEffect(() => {
    if (editor.current.getOption('mode') !== mode) editor.current.setOption('mode', mode);
    if (editor.current.getValue() !== text) editor.current.setValue(text);
  }, [mode, text]);
  return html`<div ref=${parent} />`;
}
