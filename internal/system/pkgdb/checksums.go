package pkgdb

// ChecksumFiles returns where dpkg keeps the checksums of a package's files: with Multi-Arch: same, and without.
func ChecksumFiles(name, architecture string) (ofArchitecture, plain string) {
	base := "/var/lib/dpkg/info/" + BaseName(name)
	return base + ":" + architecture + ".md5sums", base + ".md5sums"
}
