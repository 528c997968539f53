// Icons that several components use. They take the colour of the text.

export const SEARCH_ICON = (
  <svg class="icon" width="15" height="15" viewBox="0 0 16 16" aria-hidden="true">
    <circle cx="7" cy="7" r="4.6" />
    <path d="M10.6 10.6 14 14" />
  </svg>
);
export const COPY_ICON = (
  <svg class="icon" width="14" height="14" viewBox="0 0 16 16" aria-hidden="true">
    <rect x="5.5" y="5.5" width="8" height="8" rx="1.5" />
    <path d="M10.5 3V2.5h-8v8H3" />
  </svg>
);
export const CLOSE_ICON = (
  <svg class="icon" width="14" height="14" viewBox="0 0 16 16" aria-hidden="true">
    <path d="M4 4l8 8M12 4l-8 8" />
  </svg>
);
