/** An entry of the option `seedWatched`: a URL, or a path on the page's origin. */
export const URL_PREFIX = /^(https?:\/\/\w|\/)[^?#*]*$/;
