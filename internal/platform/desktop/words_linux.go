package desktop

// systemLanguages adds nothing: here, the environment is the system's setting.
func systemLanguages() string { return "" }
