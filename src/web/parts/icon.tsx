/** Line icons on a grid of 24. They are inline, because the content security policy allows no image or font files. */

const paths = {
  archive: 'M3 4h18v5H3zM5 9v11h14V9M10 13h4',
  attachment: 'M20 11l-8 8a5 5 0 0 1-7-7l8-8a3.3 3.3 0 0 1 5 5l-8 8a1.7 1.7 0 0 1-2.5-2.5L15 7',
  back: 'M19 12H5M11 6l-6 6 6 6',
  bell: 'M4 17h16l-2-3v-4a6 6 0 0 0-12 0v4zM10 20h4',
  block: 'M3 12a9 9 0 1 0 18 0 9 9 0 1 0-18 0M6 6l12 12',
  bold: 'M7 12h7a4 4 0 0 1 0 8H7V4h6a4 4 0 0 1 0 8',
  bullets: 'M9 6h11M9 12h11M9 18h11M4 6h.5M4 12h.5M4 18h.5',
  calendar: 'M4 5h16v15H4zM4 10h16M8 3v4M16 3v4',
  chart: 'M4 4v16h16M8 15l4-5 3 3 5-6',
  check: 'M5 13l4 4L19 7',
  chevron: 'M9 6l6 6-6 6',
  clearFormat: 'M5 5h13M12 5 8 19M15 15l5 5M20 15l-5 5',
  clock: 'M3 12a9 9 0 1 0 18 0 9 9 0 1 0-18 0M12 7v5l3 2',
  close: 'M6 6l12 12M18 6 6 18',
  colours: 'M12 3c4 5 6 8 6 11a6 6 0 0 1-12 0c0-3 2-6 6-11',
  copy: 'M9 9h11v11H9zM5 15H4V4h11v1',
  disk: 'M4 6c0-4 16-4 16 0s-16 4-16 0v12c0 4 16 4 16 0V6M4 12c0 4 16 4 16 0',
  download: 'M12 4v11M7 11l5 5 5-5M5 20h14',
  edit: 'M4 20l1-5L16 4l4 4L9 19zM14 6l4 4',
  file: 'M6 3h8l5 5v13H6zM14 3v5h5',
  filter: 'M4 7h16M7 12h10M10 17h4',
  flag: 'M5 21V4h14l-3 4.5 3 4.5H5',
  fold: 'M7 4l5 5 5-5M7 20l5-5 5 5',
  flagOff: 'M5 21V4h14l-3 4.5 3 4.5H5M3 2l18 18',
  folder: 'M3 5h6l2 3h10v11H3z',
  font: 'M5 20 12 4l7 16M8 14h8',
  fontSize: 'M9 5h12M15 5v14M3 12h7M6.5 12v7',
  forward: 'M14 6l6 6-6 6M20 12H9a5 5 0 0 0-5 5v1',
  globe: 'M3 12a9 9 0 1 0 18 0 9 9 0 1 0-18 0h18M12 3c-5 5-5 13 0 18 5-5 5-13 0-18',
  group: 'M6 8a3 3 0 1 0 6 0 3 3 0 1 0-6 0M3 20c0-7 12-7 12 0M16 5a3 3 0 0 1 0 6M18 15c2 1 3 2.5 3 5',
  italic: 'M10 4h8M6 20h8M14 4l-4 16',
  key: 'M3 16a4.5 4.5 0 1 0 9 0 4.5 4.5 0 1 0-9 0M11 12.5 20 4M16 8l3 3',
  keyboard: 'M2 6h20v12H2zM6 10h1M11.5 10h1M17 10h1M8 14h8',
  label: 'M3 3h9l9 9-9 9-9-9zM7.5 7.5h.1',
  link: 'M10 7H7a5 5 0 0 0 0 10h3M14 7h3a5 5 0 0 1 0 10h-3M8 12h8',
  list: 'M6 3h12v18H6zM9 8h6M9 12h6M9 16h3',
  lock: 'M5 11h14v9H5zM8 11V8a4 4 0 0 1 8 0v3',
  logOut: 'M10 4H5v16h5M10 12h10M16 8l4 4-4 4',
  mail: 'M3 5h18v14H3zM3 7l9 6 9-6',
  mailOpen: 'M3 10l9-7 9 7v10H3zM3 10l9 6 9-6',
  menu: 'M4 6h16M4 12h16M4 18h16',
  minimise: 'M5 18h14',
  more: 'M4 12a1 1 0 1 0 2 0 1 1 0 1 0-2 0M11 12a1 1 0 1 0 2 0 1 1 0 1 0-2 0M18 12a1 1 0 1 0 2 0 1 1 0 1 0-2 0',
  move: 'M3 5h6l2 3h10v11H3zM8 13.5h7M13 11l2.5 2.5L13 16',
  numbers: 'M11 6h9M11 12h9M11 18h9M4 5l2-1v6M4 15c2-2 5 0 0 5h3.5',
  picture: 'M3 5h18v14H3zM3 17l6-6 8 8M16 9.5h.5',
  place: 'M12 21c-9-9-8-18 0-18s9 9 0 18M10 10a2 2 0 1 0 4 0 2 2 0 1 0-4 0',
  plus: 'M12 5v14M5 12h14',
  print: 'M7 8V3h10v5M7 17H3V8h18v9h-4M7 13h10v8H7z',
  prompt: 'M5 7l5 5-5 5M13 17h6',
  quote: 'M10 12H4V6h6v6q0 5-4 6M20 12h-6V6h6v6q0 5-4 6',
  refresh: 'M20 4v5h-5M19.5 9A8 8 0 1 0 20 13',
  reply: 'M10 6l-6 6 6 6M4 12h11a5 5 0 0 1 5 5v1',
  replyAll: 'M8 6l-6 6 6 6M13 6l-6 6 6 6M7 12h10a5 5 0 0 1 5 5v1',
  resize: 'M14 4h6v6M20 4l-6 6M10 20H4v-6M4 20l6-6',
  search: 'M4 10.5a6.5 6.5 0 1 0 13 0 6.5 6.5 0 1 0-13 0M15.5 15.5 20 20',
  send: 'M21 3 3 10l7 4 4 7zM21 3 10 14',
  settings: 'M4 7h9M19 7h1M13 7a3 3 0 1 0 6 0 3 3 0 1 0-6 0M4 17h1M11 17h9M5 17a3 3 0 1 0 6 0 3 3 0 1 0-6 0',
  shield: 'M12 3 4 6v6c0 4 3 7 8 9 5-2 8-5 8-9V6zM9 12l2 2 4-4',
  sort: 'M7 4v16M3 16l4 4 4-4M14 6h7M14 11h5M14 16h3',
  tiles: 'M4 4h6v6H4zM14 4h6v6h-6zM4 14h6v6H4zM14 14h6v6h-6z',
  trash: 'M4 7h16M9 7V4h6v3M6 7l1 13h10l1-13M10 11v5M14 11v5',
  tray: 'M3 13 6 5h12l3 8v6H3zM3 13h5l1 3h6l1-3h5',
  underline: 'M7 4v7a5 5 0 0 0 10 0V4M5 20h14',
  unfold: 'M7 9l5-5 5 5M7 15l5 5 5-5',
  urgent: 'M11 4h2l-.5 10h-1zM11 19a1 1 0 1 0 2 0 1 1 0 1 0-2 0',
  user: 'M8 8a4 4 0 1 0 8 0 4 4 0 1 0-8 0M5 21c0-8 14-8 14 0',
  warning: 'M12 4 2 20h20zM12 10v4M12 17v.1',
} as const;

export type IconName = keyof typeof paths;

export function Icon({ name }: { name: IconName }) {
  return (
    <svg class="icon" viewBox="0 0 24 24" aria-hidden="true">
      <path d={paths[name]} />
    </svg>
  );
}

/** An anchor. */
export function Logo() {
  return (
    <svg class="icon logo" viewBox="0 0 24 24" aria-hidden="true">
      <path d="M10 5a2 2 0 1 0 4 0 2 2 0 1 0-4 0M12 7v14M8 10h8M4 14c0 9 16 9 16 0" />
    </svg>
  );
}
