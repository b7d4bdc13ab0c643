// Package own guards the files that gyrum keeps for itself: its state folder, its cache, tapes and saved plans. It finds out
// who could have made, replaced or redirected a path, and it never writes into a file that exists.
//
//	real, err := own.Gyrum().Resolve(own.Kernel, "/var/cache/gyrum") // an error names the folder that another user could change
//	err = own.WriteFile(real+"/entry", content)
//
// The package knows neither resources nor what the files contain. What manifests declare is the job of package files.
package own
