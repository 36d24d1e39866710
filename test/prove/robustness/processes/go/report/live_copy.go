// Copies the data directory of a running member into the report.

package report

import "os"

const copyAttempts = 10

// copyLiveDir starts again if the member deletes a file between its listing and its copy.
func copyLiveDir(to, from string) error {
	for attempt := 1; ; attempt++ {
		err := os.CopyFS(to, os.DirFS(from))
		if !os.IsNotExist(err) || attempt == copyAttempts {
			return err
		}
		if err := os.RemoveAll(to); err != nil {
			return err
		}
	}
}
