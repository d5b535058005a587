// Applies the stored theme before the first paint, so that the page never flashes in another theme.
try {
  const theme = localStorage.getItem("cartnet.theme");
  if (theme === "light" || theme === "dark") {
    document.documentElement.dataset.theme = theme;
  }
} catch {
  // Storage is blocked, so keep the system theme.
}
