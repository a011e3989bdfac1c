// The libraries that the web client's modules import by name; files.py joins them into the page's script.
declare module "preact";
declare module "preact/hooks";
